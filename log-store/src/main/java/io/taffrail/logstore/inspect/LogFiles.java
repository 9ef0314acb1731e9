// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lists the segment files of one partition's directory and reads its checkpoint, so that the log
 * can be inspected without being opened.
 */
public record LogFiles(FileSystem files, Path directory, TopicPartition partition) {
    private static final Pattern SEGMENT =
            Pattern.compile("(\\d{20})" + Pattern.quote(SegmentContext.LOG_SUFFIX));

    /**
     * Returns the base offset in the name of a segment's log file, or empty if the name is of
     * another file.
     */
    static Optional<Long> baseOffset(String fileName) {
        Matcher matcher = SEGMENT.matcher(fileName);
        try {
            return matcher.matches()
                    ? Optional.of(Long.parseLong(matcher.group(1)))
                    : Optional.empty();
        } catch (NumberFormatException e) {
            return Optional.empty(); // 20 digits hold more than a long
        }
    }

    /**
     * Returns whether {@code directory} looks like the directory of a log: it has a checkpoint or a
     * segment.
     */
    public static boolean isLog(FileSystem files, Path directory) throws IOException {
        for (Path file : files.list(directory)) {
            String name = file.getFileName().toString();
            if (name.equals(LogCheckpointFile.FILE_NAME) || baseOffset(name).isPresent()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the segments' log files, ordered by base offset. */
    public List<SegmentFile> segments() throws IOException {
        List<SegmentFile> segments = new ArrayList<>();
        for (Path file : files.list(directory)) {
            Optional<Long> base = baseOffset(file.getFileName().toString());
            if (base.isPresent()) {
                segments.add(new SegmentFile(base.get(), file, files.size(file)));
            }
        }
        return segments;
    }

    /** Returns the checkpoint, or empty if it is missing or damaged. */
    public Optional<LogCheckpointFile> checkpoint() throws IOException {
        return LogCheckpointFile.readIfIntact(files, directory);
    }

    /** Returns the first offset that may be read. */
    public long logStartOffset() throws IOException {
        Optional<Long> claimed = checkpoint().map(LogCheckpointFile::logStartOffset);
        if (claimed.isPresent()) {
            return claimed.get();
        }
        return segments().stream().mapToLong(SegmentFile::baseOffset).findFirst().orElse(0);
    }

    /**
     * Returns the offset below which everything was on disk once, according to {@code checkpoint}
     * and {@code fsynced-end}.
     */
    public long knownDurableEndOffset() throws IOException {
        long claimed =
                checkpoint().map(c -> Math.max(c.recoveryPoint(), c.highWatermark())).orElse(0L);
        FsyncedEnd fsynced = FsyncedEnd.read(files, directory);
        // Only a log with flush=commit uses the journal, and its committed records were durable.
        boolean commits = checkpoint().filter(LogCheckpointFile::dependsOnJournal).isPresent();
        return Math.max(Math.max(claimed, fsynced.offset()), commits ? fsynced.highWatermark() : 0);
    }
}
