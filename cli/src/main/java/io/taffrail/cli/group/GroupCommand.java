// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail group} and its subcommands. */
@Command(name = "group", description = "Show, reset and delete consumer groups.")
public final class GroupCommand {
    private GroupCommand() {}

    public static CommandGroup group(Streams streams, Connection connection) {
        return CommandGroup.of(
                new GroupCommand(),
                new ListCommand(streams, connection),
                new DescribeCommand(streams, connection),
                new ResetCommand(streams, connection),
                new DeleteCommand(streams, connection));
    }
}
