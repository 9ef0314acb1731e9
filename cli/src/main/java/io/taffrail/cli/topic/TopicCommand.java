// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail topic} and its subcommands. */
@Command(name = "topic", description = "Create, show, change, restore and delete topics.")
public final class TopicCommand {
    private TopicCommand() {}

    public static CommandGroup group(Streams streams, Connection connection) {
        return CommandGroup.of(
                new TopicCommand(),
                new CreateCommand(streams, connection),
                new ListCommand(streams, connection),
                new DescribeCommand(streams, connection),
                new AlterCommand(streams, connection),
                new OffsetsCommand(streams, connection),
                new TrimCommand(streams, connection),
                new RestoreCommand(streams, connection),
                new DeleteCommand(streams, connection));
    }
}
