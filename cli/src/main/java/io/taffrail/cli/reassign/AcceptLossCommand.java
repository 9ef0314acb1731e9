// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.control.AcceptedLosses;
import io.taffrail.client.control.AcceptedLosses.Range;
import io.taffrail.client.control.AcceptedLosses.Result;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.ReassignmentCalls;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code taffrail cluster accept-loss}. */
@Command(
        name = "accept-loss",
        description = {
            "Let partitions continue without the records that they may have lost.",
            "Remove the damaged records of a last replica and keep their bytes, elect a leader where no"
                    + " replica is complete, and confirm the losses that 'cluster health' reports."
                    + " Other partitions are not changed."
        })
public final class AcceptLossCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;
    @Mixin private OutputOption output;
    @Mixin private PartitionOptions partitions;

    @Option(names = "--all", description = "Select all topics, including internal ones.")
    private boolean all;

    @Option(names = "--dry-run", description = "List the losses, and change nothing.")
    private boolean dryRun;

    public AcceptLossCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        Optional<String> fault =
                all == partitions.topic().isPresent()
                        ? Optional.of("give either --topic or --all")
                        : partitions.fault();
        if (fault.isPresent()) {
            throw new ParameterException(spec.commandLine(), fault.get());
        }
        List<Integer> numbers = partitions.named().stream().map(PartitionRef::partition).toList();
        try (TaffrailClient client = connection.open()) {
            ReassignmentCalls calls = RemoteAdmin.of(client.admin()).reassignments();
            while (true) {
                AcceptedLosses answer =
                        TaffrailClient.await(calls.acceptLoss(partitions.topic(), numbers, dryRun));
                boolean succeeded = show(answer.results());
                if (answer.remainingCount() == 0) {
                    return succeeded ? ExitCode.OK : ExitCode.SOFTWARE;
                }
                if (dryRun || !succeeded) {
                    streams.err()
                            .println(
                                    answer.remainingCount()
                                            + " more partitions have a loss: select them with --topic and --partition");
                    return ExitCode.SOFTWARE;
                }
            }
        }
    }

    /** Prints results. Returns whether all have succeeded. */
    private boolean show(List<AdminReply<Result>> replies) throws IOException {
        List<Result> results = AdminReply.values(replies);
        if (output.json()) {
            ProtoJson.print(streams.out(), replies, Result::error);
        } else if (!results.isEmpty()) {
            table(results).writeTo(streams.out());
        }
        List<TaffrailException> errors =
                results.stream().flatMap(result -> result.error().stream()).toList();
        errors.forEach(error -> streams.err().println(PlainText.line(error.getMessage())));
        streams.err()
                .println(
                        dryRun
                                ? "nothing was changed; partitions with a loss: " + results.size()
                                : "partitions whose loss is accepted: "
                                        + (results.size() - errors.size()));
        return errors.isEmpty();
    }

    private static TextTable table(List<Result> results) {
        TextTable table = new TextTable("PARTITION", "CAUSE", "LEADER", "OFFSETS", "KEPT IN");
        for (Result result : results) {
            Object leader = result.leaderId().isPresent() ? result.leaderId().getAsInt() : "";
            if (result.ranges().isEmpty()) {
                table.row(result.partition(), result.cause(), leader, "none known", "");
            }
            for (Range range : result.ranges()) {
                table.row(
                        result.partition(),
                        result.cause(),
                        leader,
                        offsets(range),
                        range.keptPath());
            }
        }
        return table;
    }

    private static String offsets(Range range) {
        if (range.endOffset().isEmpty()) {
            return "from " + range.fromOffset();
        }
        long last = range.endOffset().getAsLong() - 1;
        return last < range.fromOffset() ? "none" : range.fromOffset() + " to " + last;
    }
}
