// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail topic} and its subcommands. */
@Command(name = "topic", description = "Create, show, change, restore and delete topics.")
public final class TopicCommand {
    private TopicCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new TopicCommand(),
                new TopicCreateCommand(streams, connection),
                new TopicListCommand(streams, connection),
                new TopicDescribeCommand(streams, connection),
                new TopicAlterCommand(streams, connection),
                new TopicOffsetsCommand(streams, connection),
                new TopicTrimCommand(streams, connection),
                new TopicRestoreCommand(streams, connection),
                new TopicDeleteCommand(streams, connection));
    }
}
