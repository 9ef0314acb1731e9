// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail queue} and its subcommands. */
@Command(name = "queue", description = "Create, show and change work queues.")
public final class QueueCommand {
    private QueueCommand() {}

    public static CommandGroup group(Streams streams, Connection connection) {
        return CommandGroup.of(
                new QueueCommand(),
                new CreateCommand(streams, connection),
                new ListCommand(streams, connection),
                new DescribeCommand(streams, connection),
                new AlterCommand(streams, connection),
                new ControlCommand.Pause(streams, connection),
                new ControlCommand.Resume(streams, connection),
                new ControlCommand.Limit(streams, connection),
                new TasksCommand(streams, connection),
                new JobCommand.Cancel(streams, connection),
                new JobCommand.Retry(streams, connection),
                new JobCommand.Discard(streams, connection),
                new RedriveCommand(streams, connection),
                new ResetCommand(streams, connection),
                new DeleteCommand(streams, connection));
    }
}
