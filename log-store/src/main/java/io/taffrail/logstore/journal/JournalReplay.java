// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.recovery.Checkpoint;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.logstore.recovery.JournalLoss;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replay of a journal into the segments of its logs, before any of them is opened. It does not
 * change the journal, so it may be interrupted and repeated. Logs that may lack acknowledged
 * records afterwards get a {@link JournalLoss}. Not thread-safe.
 */
public final class JournalReplay {
    private static final Logger LOG = LoggerFactory.getLogger(JournalReplay.class);

    /** Bytes that are collected in memory, so that a log's records need few writes. */
    private static final int COLLECTED_BYTES = 8 << 20;

    private final FileSystem files;
    private final Path directory;
    private final Path logsDirectory;
    private final Map<JournalRecord.Log, LogReplay> logs = new LinkedHashMap<>();
    private final List<Path> withKey = new ArrayList<>();
    private final List<Path> withoutCheckpoint = new ArrayList<>();

    private JournalReplay(FileSystem files, Path directory, Path logsDirectory) {
        this.files = files;
        this.directory = directory;
        this.logsDirectory = logsDirectory;
    }

    /**
     * Replays the journal in {@code directory} into the logs below {@code logsDirectory}. Durable
     * when it returns. Returns whether there was an intact journal.
     */
    public static boolean run(FileSystem files, Path directory, Path logsDirectory)
            throws IOException {
        JournalReplay replay = new JournalReplay(files, directory, logsDirectory);
        try {
            return replay.run();
        } finally {
            for (LogReplay log : replay.logs.values()) {
                log.close();
            }
        }
    }

    private boolean run() throws IOException {
        Path path = directory.resolve(JournalFile.FILE_NAME);
        Optional<JournalStart> start = JournalStart.read(files, directory);
        if (start.isEmpty() || !files.exists(path)) {
            findLogs();
            markLoss(
                    start.isEmpty()
                            ? JournalStart.FILE_NAME + " is missing or damaged"
                            : "it is missing");
            return false;
        }
        try (LogFile file = files.open(path, OpenMode.READ)) {
            JournalReader reader = new JournalReader(file, start.get());
            Optional<JournalRecord> first = reader.next();
            if (first.isEmpty() && reader.damage().isEmpty()) {
                return true; // as after each clean stop: no log's checkpoint must be read
            }
            findLogs();
            replay(first, reader);
            markLogsWithoutCheckpoint();
            Optional<String> damage = reader.damage();
            if (damage.isPresent()) {
                markLoss(damage.get());
            }
            return damage.isEmpty();
        }
    }

    /** Finds the logs by their checkpoints, so that those that were set aside are found too. */
    private void findLogs() throws IOException {
        for (Path log : files.list(logsDirectory)) {
            if (!files.isDirectory(log)) {
                continue;
            }
            Optional<Checkpoint> checkpoint = Checkpoint.readIfIntact(files, log);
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
                        new LogReplay(files, log, checkpoint.get().recoveryPoint()));
            }
        }
    }

    /** Returns false for a log whose creation was interrupted before its first checkpoint. */
    static boolean wasUsed(FileSystem files, Path log) throws IOException {
        return files.exists(log.resolve(FsyncedEnd.FILE_NAME));
    }

    private void replay(Optional<JournalRecord> first, JournalReader reader) throws IOException {
        long bytes = 0;
        int collected = 0;
        for (Optional<JournalRecord> next = first; next.isPresent(); next = reader.next()) {
            LogReplay log = logs.get(next.get().log());
            if (log != null) {
                log.add(next.get());
                bytes += next.get().bytes();
                collected += next.get().bytes();
            }
            if (collected >= COLLECTED_BYTES) {
                writeAll();
                collected = 0;
            }
        }
        writeAll();
        for (LogReplay log : logs.values()) {
            log.finish();
        }
        LOG.info("replayed {} bytes of the journal for {} logs", bytes, logs.size());
    }

    private void writeAll() throws IOException {
        for (LogReplay log : logs.values()) {
            log.write();
        }
    }

    /** Without its key, it is unknown which records belong to a log. */
    private void markLogsWithoutCheckpoint() throws IOException {
        for (Path log : withoutCheckpoint) {
            JournalLoss.mark(files, log);
        }
    }

    private void markLoss(String why) throws IOException {
        if (withKey.isEmpty()) {
            return; // also if there never was a journal
        }
        LOG.error(
                "cannot replay all of {}, because {}. {} logs may lack their last records. They are"
                        + " suspect until they have been compared with other replicas",
                directory.resolve(JournalFile.FILE_NAME),
                why,
                withKey.size());
        markLogsWithoutCheckpoint();
        for (Path log : withKey) {
            JournalLoss.mark(files, log);
        }
    }
}
