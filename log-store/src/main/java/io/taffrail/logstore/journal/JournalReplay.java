// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.recovery.LossSuspicion;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replay of a journal into the segments of its logs, before any of them is opened. It does not
 * change the journal, so it may be interrupted and repeated. Logs that may lack acknowledged
 * records afterwards get a {@link LossSuspicion}. Not thread-safe.
 *
 * <p>A record counts only if its key is the one in its log's checkpoint. For example, a log copies
 * offsets 100 to 119 with key 7, is truncated to 110, and copies other records 110 to 114 with key
 * 8. The journal still has both, but the checkpoint has key 8. So the replay skips the first copy,
 * which would bring truncated records back. The truncation has forced 100 to 109 in the segment.
 */
public final class JournalReplay {
    private static final Logger LOG = LoggerFactory.getLogger(JournalReplay.class);

    /** Bytes that are collected in memory, so that a log's records need few writes. */
    private static final int COLLECTED_BYTES = 8 << 20;

    private final FileSystem files;
    private final Path directory;
    private final List<Path> candidates;

    /** Logs whose checkpoint has a journal key. Records of any other log or key are skipped. */
    private final Map<JournalRecord.Log, LogReplay> logs = new LinkedHashMap<>();

    /** Directories of the logs with a key. They become suspect if the journal is damaged. */
    private final List<Path> withKey = new ArrayList<>();

    /**
     * Logs that were in use but have no intact checkpoint. Without the key, their records cannot be
     * recognised.
     */
    private final List<Path> withoutCheckpoint = new ArrayList<>();

    /** Whether the journal has records, or damage where records may have been. */
    private boolean holdsRecords;

    private long replayedBytes;

    /** Result of a replay. */
    public enum Outcome {
        /** The journal has no damage, and all records that count are in their segments. */
        INTACT,
        /** The journal is missing or damaged, but no log needs it. */
        UNNEEDED,
        /** The journal is missing or damaged, and its logs are suspect. */
        LOSS
    }

    private JournalReplay(FileSystem files, Path directory, List<Path> candidates) {
        this.files = files;
        this.directory = directory;
        this.candidates = candidates;
    }

    /**
     * Replays the journal in {@code directory} into the logs below {@code logsDirectory}. Durable
     * when it returns.
     */
    public static Outcome run(FileSystem files, Path directory, Path logsDirectory)
            throws IOException {
        return run(files, directory, files.list(logsDirectory), Runnable::run);
    }

    /** Replays the journal into these logs, and lets {@code executor} help with their fsyncs. */
    static Outcome run(FileSystem files, Path directory, List<Path> logs, Executor executor)
            throws IOException {
        JournalReplay replay = new JournalReplay(files, directory, logs);
        try {
            Optional<String> damage = replay.write();
            new ReplayedLogFlusher(replay.logs.values()).run(executor);
            return replay.finish(damage);
        } finally {
            replay.closeLogs();
        }
    }

    /**
     * Writes the records of one log to its segments, and nothing else. Returns why the log may
     * still lack acknowledged records.
     */
    public static Optional<String> writeSegments(FileSystem files, Path directory, Path log)
            throws IOException {
        JournalReplay replay = new JournalReplay(files, directory, List.of(log));
        try {
            Optional<String> damage = replay.write();
            if (!replay.withKey.isEmpty()) {
                return damage.map(replay::describe);
            }
            if (replay.holdsRecords && !replay.withoutCheckpoint.isEmpty()) {
                return Optional.of(
                        "its records in the journal cannot be found without its checkpoint");
            }
            return Optional.empty();
        } finally {
            replay.closeLogs();
        }
    }

    private void closeLogs() throws IOException {
        for (LogReplay log : logs.values()) {
            log.close();
        }
    }

    /** Writes the intact records to their segments. Returns the journal's damage. */
    private Optional<String> write() throws IOException {
        Path path = directory.resolve(JournalFile.FILE_NAME);
        if (!files.exists(path)) {
            findLogs();
            return Optional.of("it is missing");
        }
        Optional<JournalStart> start = JournalStart.read(files, directory);
        try (LogFile file = files.open(path, OpenMode.READ)) {
            JournalReader reader =
                    start.isPresent()
                            ? new JournalReader(file, start.get())
                            : JournalReader.withoutStart(file);
            Optional<JournalRecord> first = reader.next();
            if (first.isEmpty() && reader.damage().isEmpty()) {
                // The journal is empty, as after each clean stop, so no checkpoint is needed.
                return Optional.empty();
            }
            holdsRecords = first.isPresent() || start.isPresent();
            findLogs();
            replay(first, reader);
            return reader.damage();
        }
    }

    private Outcome finish(Optional<String> damage) throws IOException {
        if (holdsRecords) {
            LOG.info("replayed {} bytes of the journal for {} logs", replayedBytes, logs.size());
        }
        if (holdsRecords || !withKey.isEmpty()) {
            markLoss(withoutCheckpoint);
        }
        if (damage.isEmpty()) {
            return Outcome.INTACT;
        }
        if (withKey.isEmpty()) {
            return Outcome.UNNEEDED; // also if there never was a journal
        }
        LOG.error(
                "{}. {} logs may lack their last records. They are suspect until they have been compared with other replicas",
                describe(damage.get()),
                withKey.size());
        markLoss(withKey);
        return Outcome.LOSS;
    }

    private String describe(String damage) {
        return "cannot replay all of "
                + directory.resolve(JournalFile.FILE_NAME)
                + ", because "
                + damage;
    }

    /** Finds the logs by their checkpoints, so that those that were set aside are found too. */
    private void findLogs() throws IOException {
        for (Path log : candidates) {
            if (!files.isDirectory(log)) {
                continue;
            }
            Optional<LogCheckpointFile> checkpoint = LogCheckpointFile.readIfIntact(files, log);
            if (checkpoint.isEmpty()) {
                if (wasUsed(files, log)) {
                    withoutCheckpoint.add(log);
                }
            } else if (checkpoint.get().dependsOnJournal()) {
                TopicPartition partition = checkpoint.get().partition();
                withKey.add(log);
                logs.put(
                        new JournalRecord.Log(
                                partition.topicId(),
                                partition.partition(),
                                checkpoint.get().journalKey()),
                        new LogReplay(files, log, checkpoint.get()));
            }
        }
    }

    /** Returns false for a log whose creation was interrupted before its first checkpoint. */
    static boolean wasUsed(FileSystem files, Path log) throws IOException {
        return files.exists(log.resolve(FsyncedEnd.FILE_NAME));
    }

    private void replay(Optional<JournalRecord> first, JournalReader reader) throws IOException {
        int collected = 0;
        for (Optional<JournalRecord> next = first; next.isPresent(); next = reader.next()) {
            LogReplay log = logs.get(next.get().log());
            if (log != null) {
                log.add(next.get(), reader.damage().isPresent());
                replayedBytes += next.get().bytes();
                collected += next.get().bytes();
            }
            if (collected >= COLLECTED_BYTES) {
                writeAll();
                collected = 0;
            }
        }
        writeAll();
    }

    private void writeAll() throws IOException {
        for (LogReplay log : logs.values()) {
            log.write();
        }
    }

    private void markLoss(List<Path> suspects) throws IOException {
        for (Path log : suspects) {
            LossSuspicion.JOURNAL_LOST.mark(files, log);
        }
    }
}
