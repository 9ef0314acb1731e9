// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.records.SeparatorOption;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogStep.Damage;
import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.inspect.LogStep.Misplaced;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.inspect.ReplayedLog;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail log cat}. */
@Command(
        name = "cat",
        description = {
            "Write the records of the log in DIR to stdout, each followed by \\n.",
            "The lines that 'log append' read from a file are written byte for byte. A last line"
                    + " without \\n gets one. Each batch is verified before its records are"
                    + " written, and the command stops with an error at damaged data. It does not"
                    + " change the log. If another process is appending, the output ends where the"
                    + " log ended when the command started. Records of aborted and open transactions are left out, and counted on stderr."
        })
final class LogCatCommand implements Callable<Integer> {
    private final Streams streams;

    @Spec private CommandSpec spec;

    @Mixin private LogDirectory directory;

    @Option(
            names = "--from",
            paramLabel = "OFFSET",
            description = "Start with the record at OFFSET. Default: the start of the log.")
    private Long from;

    @Option(
            names = {"-n", "--max-records"},
            paramLabel = "N",
            description = "Stop after N records. Default: at the end of the log.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = {"-o", "-f", "--format", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "value",
            completionCandidates = CatFormat.Names.class,
            converter = CatFormat.Converter.class,
            description =
                    "Output format: ${COMPLETION-CANDIDATES}. json prints one object per line, with"
                            + " keys and values in base64. Default: ${DEFAULT-VALUE}.")
    private CatFormat format;

    @Option(
            names = {"-K", "--key-separator"},
            paramLabel = "S",
            converter = SeparatorOption.class,
            defaultValue = "\t",
            showDefaultValue = picocli.CommandLine.Help.Visibility.NEVER,
            description =
                    "Write S between key and value in the format key-value. Records without a key"
                            + " are written without S. \\t is a tab. Default: a tab.")
    private String keySeparator;

    LogCatCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        if (maxRecords < 0 || (from != null && from < 0)) {
            throw new ParameterException(
                    spec.commandLine(), "--from and --max-records must not be negative");
        }
        return ListedSegments.around(directory.path(), listed -> cat());
    }

    private int cat() throws IOException {
        ReplayedLog log = directory.existing();
        CommittedBatches committed = new CommittedBatches(log.files());
        try (RecordWriter out = writer()) {
            copy(log, committed, out);
        } finally {
            committed.notice().ifPresent(streams.err()::println);
        }
        return ExitCode.OK;
    }

    private RecordWriter writer() throws IOException {
        return switch (format) {
            case VALUE -> new LineWriter(streams.out(), Optional.empty());
            case KEY_VALUE ->
                    new LineWriter(streams.out(), Optional.of(keySeparator.getBytes(UTF_8)));
            case JSON -> new JsonRecordWriter(streams.out());
        };
    }

    private void copy(ReplayedLog replayed, CommittedBatches committed, RecordWriter out)
            throws IOException {
        LogFiles log = replayed.files();
        // Read this before the entries, because another process may be appending.
        long knownEnd = log.knownDurableEndOffset();
        long start = log.logStartOffset();
        long first = from == null ? start : from;
        if (first < start) {
            throw failed("offset " + first + " no longer exists: the log starts at " + start);
        }
        long left = maxRecords;
        long end = start;
        try (LogWalk walk = new LogWalk(log, first)) {
            Optional<LogStep> step = walk.next();
            if (step.isPresent() && step.get().segment().baseOffset() > first) {
                throw failed(
                        "records are lost: no segment has offset %d. '--from %d' reads the rest"
                                .formatted(first, step.get().segment().baseOffset()));
            }
            // A transaction may only seem open, because its marker is damaged or lost.
            while ((left > 0 || committed.leftOutOpen()) && step.isPresent()) {
                if (step.get() instanceof Entry entry) {
                    left -=
                            left > 0 && committed.admit(entry, first)
                                    ? write(entry, first, left, out)
                                    : 0;
                } else if (step.get() instanceof Damage damage) {
                    judge(damage, first, knownEnd);
                } else if (step.get() instanceof Misplaced misplaced) {
                    throw failed(
                            misplaced.segment().name()
                                    + " does not start at offset "
                                    + misplaced.expectedOffset()
                                    + ", where the previous segment ends");
                }
                step = walk.next();
            }
            end = Math.max(end, walk.endOffset());
        }
        if (left > 0 || committed.leftOutOpen()) {
            directory.requireComplete(replayed);
            requireReached(first, end, knownEnd);
        }
    }

    private static long write(Entry entry, long first, long atMost, RecordWriter out)
            throws IOException {
        long baseOffset = RecordBatchLayout.baseOffset(entry.buffer(), entry.at());
        RecordCursor records = EntryRecords.of(entry);
        long written = 0;
        while (written < atMost && records.next()) {
            if (baseOffset + records.offsetDelta() >= first) {
                out.write(entry.buffer(), entry.at(), records);
                written++;
            }
        }
        return written;
    }

    private void judge(Damage damage, long first, long knownEnd) throws CommandFailedException {
        if (!LogGapCheck.hidesRecords(damage, first, knownEnd)) {
            return;
        }
        throw failed(
                "%s is damaged at byte %d, %s: stopped before offset %d. 'taffrail log dump' shows what follows the damage"
                        .formatted(
                                damage.segment().name(),
                                damage.position(),
                                damage.reason(),
                                damage.expectedOffset()));
    }

    private void requireReached(long first, long end, long knownEnd) throws CommandFailedException {
        if (end < knownEnd) {
            throw failed(
                    "records are lost: the log ends at offset "
                            + end
                            + ", but all records below "
                            + knownEnd
                            + " were on disk before");
        }
        if (first > end) {
            throw failed("offset " + first + " does not exist yet: the log ends at " + end);
        }
    }

    private CommandFailedException failed(String message) {
        return new CommandFailedException(directory.path() + ": " + message);
    }
}
