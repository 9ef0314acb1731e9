// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.ConsentOption;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PerNameRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.group.GroupName;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.console.records.LossWarnings;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail queue delete}. */
@Command(
        name = "delete",
        description = {
            "Delete a work queue with its unfinished tasks. It must have no workers. Its two topics stay.",
            "It asks first if it has unfinished jobs or dead letters. A new queue with the same name takes over those that retention has left."
        })
final class QueueDeleteCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;
    @Mixin private ConsentOption consent;

    @Parameters(
            paramLabel = "QUEUE",
            arity = "1..*",
            converter = GroupName.class,
            description = "One or more queues.")
    private List<String> queues;

    QueueDeleteCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        consent.requireToDelete(streams, connection, queues, LossWarnings::ofQueue);
        PerNameRunner.run(streams, queues, this::delete);
        return ExitCode.OK;
    }

    private void delete(String queue) throws IOException {
        QueueDescription last = connection.ask(admin -> admin.describeQueue(queue));
        connection.ask(admin -> admin.deleteQueue(queue));
        if (output.json()) {
            JsonLines.print(streams.out(), json -> json.writeStringField("queue", queue));
        }
        streams.err()
                .println(
                        "deleted the queue '%s'; unfinished records: %s; dead letters left to the retention of '%s': %s"
                                .formatted(
                                        queue,
                                        unfinished(last),
                                        last.settings().deadTopic(),
                                        QueueTables.cell(
                                                last.deadLetters(), last.deadLettersExact())));
    }

    private static Object unfinished(QueueDescription queue) {
        long open = (long) queue.waiting() + queue.delayed() + queue.held() + queue.dying();
        return queue.unread().isPresent()
                ? TextTable.count(open + queue.unread().getAsLong(), queue.unreadExact())
                : "at least " + open;
    }
}
