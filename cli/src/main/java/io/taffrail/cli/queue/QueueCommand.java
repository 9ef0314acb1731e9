// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandGroup;
import io.taffrail.cli.Streams;
import picocli.CommandLine.Command;

/** {@code taffrail queue} and its subcommands. */
@Command(name = "queue", description = "Create, show and change work queues.")
public final class QueueCommand {
    private QueueCommand() {}

    public static CommandGroup group(Streams streams, CliClientFactory connection) {
        return CommandGroup.of(
                new QueueCommand(),
                new QueueCreateCommand(streams, connection),
                new QueueListCommand(streams, connection),
                new QueueDescribeCommand(streams, connection),
                new QueueAlterCommand(streams, connection),
                new QueueControlCommand.Pause(streams, connection),
                new QueueControlCommand.Resume(streams, connection),
                new QueueControlCommand.Limit(streams, connection),
                new QueueTasksCommand(streams, connection),
                new QueueJobCommand.Cancel(streams, connection),
                new QueueJobCommand.Retry(streams, connection),
                new QueueJobCommand.Discard(streams, connection),
                new QueueRedriveCommand(streams, connection),
                new QueueResetCommand(streams, connection),
                new QueueDeleteCommand(streams, connection));
    }
}
