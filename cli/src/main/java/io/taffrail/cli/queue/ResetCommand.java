// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.Connection;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PointInTime;
import io.taffrail.cli.Streams;
import io.taffrail.cli.Table;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.cli.records.StartOption;
import io.taffrail.client.StartFrom;
import io.taffrail.client.admin.QueueReset;
import io.taffrail.client.control.Reply;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code taffrail queue reset}. */
@Command(
        name = "reset",
        description = {
            "Forget the unfinished tasks of a work queue, and let it continue somewhere else.",
            "--to latest drops all tasks. An earlier position repeats records, also those that are done. Dead letters stay, and a redrive ends."
        })
final class ResetCommand implements Callable<Integer> {
    private final Streams streams;
    private final Connection connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "QUEUE", converter = GroupName.class, description = "The queue.")
    private String queue;

    @Option(
            names = "--to",
            required = true,
            paramLabel = "WHERE",
            converter = QueueStart.class,
            completionCandidates = StartOption.Words.class,
            description = "Continue here: earliest, latest, " + PointInTime.FORMS + ".")
    private StartFrom to;

    @Option(names = "--dry-run", description = "Check and show the change, but do not make it.")
    private boolean dryRun;

    ResetCommand(Streams streams, Connection connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        Optional<String> warning =
                connection.ask(
                        admin -> admin.describeQueue(queue).thenApply(EndedRedrive::warning));
        List<Reply<QueueReset>> results =
                connection.ask(admin -> admin.queues().reset(queue, to, dryRun));
        if (output.json()) {
            ProtoJson.print(streams.out(), results);
        } else {
            Table table =
                    new Table(
                            "PARTITION",
                            "OLD OFFSET",
                            "NEW OFFSET",
                            "SKIPPED",
                            "DROPPED OPEN TASKS");
            Reply.values(results)
                    .forEach(
                            each ->
                                    table.row(
                                            each.partition(),
                                            each.previousOffset(),
                                            each.offset(),
                                            Table.count(each.skipped(), each.skippedExact()),
                                            each.dropped()));
            table.writeTo(streams.out());
        }
        warning.ifPresent(text -> streams.err().println(text));
        if (to instanceof StartFrom.AtTimestamp at
                && at.timestampMs() > System.currentTimeMillis()) {
            streams.err().warn("--to is in the future, so the reset drops all tasks before then");
        }
        if (Reply.values(results).stream()
                .anyMatch(each -> each.offset() < each.previousOffset())) {
            streams.err().warn("records from the new offsets on run again, even if they are done");
        }
        if (!to.equals(StartFrom.earliest())
                && Reply.values(results).stream().anyMatch(each -> each.dropped() > 0)) {
            streams.err()
                    .warn(
                            "unfinished jobs before the new offsets do not run, not even scheduled ones, unless you reset to an earlier position");
        }
        if (dryRun) {
            streams.err().println("dry run: nothing was changed");
        }
        return ExitCode.OK;
    }
}
