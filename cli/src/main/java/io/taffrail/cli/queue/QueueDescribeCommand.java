// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PerNameRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail queue describe}. */
@Command(
        name = "describe",
        description = {
            "Show the settings and figures of a work queue, and its progress in each partition.",
            "UNREAD records have not become tasks yet. WAITING tasks wait for a worker or for their key, and DELAYED ones for their time. Workers have the HELD ones. DYING tasks wait until their dead letters are stored. DEAD letters wait for a redrive. EXPIRED records were deleted before they were finished, and EXPIRED DEAD letters before a redrive. Both are upper bounds, as is a figure with 'up to': they can include aborted records and the markers of transactions. OLDEST is the age of the oldest unfinished record, and OLDEST DUE leaves out its delay. A figure is ? if a leader does not answer."
        })
final class QueueDescribeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(
            paramLabel = "QUEUE",
            arity = "1..*",
            converter = GroupName.class,
            description = "One or more queues.")
    private List<String> queues;

    QueueDescribeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        PerNameRunner.show(streams, output, queues, this::describe);
        return ExitCode.OK;
    }

    private void describe(String queue) throws IOException {
        AdminReply<QueueDescription> described =
                connection.ask(admin -> admin.queues().describe(queue));
        if (output.json()) {
            ProtoJson.print(streams.out(), described);
        } else {
            QueueTables.write(described.value(), streams.out());
            if (described.value().partitions().stream()
                    .anyMatch(QueueDescribeCommand::hasDeadLetters)) {
                streams.err()
                        .println(
                                "to see the dead letters: taffrail queue tasks QUEUE --state dead");
            }
        }
    }

    private static boolean hasDeadLetters(QueueDescription.Partition dead) {
        return dead.redriveOffset().orElse(Long.MAX_VALUE) < dead.endOffset().orElse(0);
    }
}
