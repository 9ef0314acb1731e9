// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OutputFormat;
import io.taffrail.cli.Streams;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogStep.Damage;
import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.inspect.LogStep.Misplaced;
import io.taffrail.logstore.inspect.LogStep.SegmentBegins;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.inspect.ReplayedLog;
import io.taffrail.logstore.inspect.SegmentFile;
import java.io.IOException;
import java.util.ArrayList;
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

/** Implements {@code taffrail log dump}. */
@Command(
        name = "dump",
        description = {
            "Show the batches or the segments of the log in DIR.",
            "All checksums are verified. Damaged bytes are shown as a range, and the output"
                    + " continues after them. The exit code is 1 if records are damaged or lost."
                    + " The command does not change the log. To check its other files too, use"
                    + " 'log verify'.",
            "Batches of transactions show WRITER/NUMBER/SEQUENCE as their producer. A marker ends a transaction: 'commit N' commits its first N records in this log, and 'abort' none."
        })
final class LogDumpCommand implements Callable<Integer> {
    private final Streams streams;

    @Spec private CommandSpec spec;

    @Mixin private LogDirectory directory;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            completionCandidates = OutputFormat.Names.class,
            description =
                    "Output format: ${COMPLETION-CANDIDATES}. json prints one object per line, with"
                            + " the field names of RecordBatch in records.proto. Default:"
                            + " ${DEFAULT-VALUE}.")
    private OutputFormat output;

    @Option(
            names = "--from",
            paramLabel = "OFFSET",
            defaultValue = "0",
            description = "Start with the batch that contains OFFSET. Default: the first batch.")
    private long from;

    @Option(names = "--records", description = "Show the records of each batch too.")
    private boolean records;

    @Option(names = "--segments", description = "Show segments instead of batches.")
    private boolean segments;

    LogDumpCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        if (from < 0) {
            throw new ParameterException(spec.commandLine(), "--from must not be negative");
        }
        if (records && segments) {
            throw new ParameterException(
                    spec.commandLine(), "--records and --segments cannot be used together");
        }
        return ListedSegments.around(directory.path(), this::dump);
    }

    private int dump(ListedSegments listed) throws IOException {
        ReplayedLog replayed = directory.existing();
        LogFiles log = replayed.files();
        long knownEnd = log.knownDurableEndOffset();
        List<String> problems = new ArrayList<>();
        try (LogPrinter printer = printer();
                LogWalk walk = new LogWalk(log, from)) {
            boolean hasGaps = false;
            for (Optional<LogStep> step = walk.next(); step.isPresent(); step = walk.next()) {
                if (LogGapCheck.hidesRecords(step.get(), from, knownEnd)) {
                    listed.requireUnchanged();
                    hasGaps = true;
                }
                print(step.get(), printer);
            }
            if (hasGaps) {
                problems.add("records are damaged or missing where the output shows it");
            }
            long start = log.logStartOffset();
            long end = Math.max(knownEnd, Math.max(start, walk.endOffset()));
            if (from > end) {
                streams.err()
                        .warn("--from is %d, but the log ends at offset %d".formatted(from, end));
            }
            long firstStored =
                    log.segments().stream().mapToLong(SegmentFile::baseOffset).min().orElse(start);
            loss(start, firstStored).ifPresent(problems::add);
            loss(Math.max(start, walk.endOffset()), knownEnd).ifPresent(problems::add);
            directory.incompleteness(replayed).ifPresent(problems::add);
            // Before the printer is closed, which ends the command with 0 if its reader has left.
            if (!problems.isEmpty()) {
                throw new CommandFailedException(
                        problems.stream().map(each -> directory.path() + ": " + each).toList(),
                        null);
            }
        }
        return ExitCode.OK;
    }

    /** Returns a message about a missing range, unless it is empty or ends before --from. */
    private Optional<String> loss(long firstOffset, long endOffset) {
        return Math.max(firstOffset, from) < endOffset
                ? Optional.of(
                        "records are lost: offsets %d to %d were on disk before"
                                .formatted(firstOffset, endOffset - 1))
                : Optional.empty();
    }

    private LogPrinter printer() throws IOException {
        boolean json = output == OutputFormat.JSON;
        if (segments) {
            return new SegmentPrinter(
                    json
                            ? new LogJsonPrinter(streams.out(), false)
                            : new LogTablePrinter(streams.out(), false));
        }
        return json
                ? new LogJsonPrinter(streams.out(), records)
                : new LogTablePrinter(streams.out(), records);
    }

    private static void print(LogStep step, LogPrinter printer) throws IOException {
        if (step instanceof SegmentBegins begins) {
            printer.segmentBegins(begins.segment());
        } else if (step instanceof Entry entry) {
            printer.entry(entry);
        } else if (step instanceof Damage damage) {
            printer.damage(damage);
        } else if (step instanceof Misplaced misplaced) {
            printer.misplaced(misplaced);
        }
    }
}
