// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code taffrail queue} and its subcommands. */
@Command(name = "queue", description = "Create, show and change work queues.")
public final class QueueCommand {
    private QueueCommand() {}

    public static CommandLine commandLine(Streams streams, Connection connection) {
        return new CommandLine(new QueueCommand())
                .addSubcommand(new CreateCommand(streams, connection))
                .addSubcommand(new ListCommand(streams, connection))
                .addSubcommand(new DescribeCommand(streams, connection))
                .addSubcommand(new AlterCommand(streams, connection))
                .addSubcommand(new RedriveCommand(streams, connection))
                .addSubcommand(new ResetCommand(streams, connection))
                .addSubcommand(new DeleteCommand(streams, connection));
    }
}
