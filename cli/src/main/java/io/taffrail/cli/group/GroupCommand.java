// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail group} and its subcommands. */
@Command(name = "group", description = "Show, reset and delete consumer groups.")
public final class GroupCommand {
    private GroupCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new GroupCommand(),
                new GroupListCommand(streams, connection),
                new GroupDescribeCommand(streams, connection),
                new GroupResetCommand(streams, connection),
                new GroupDeleteCommand(streams, connection));
    }
}
