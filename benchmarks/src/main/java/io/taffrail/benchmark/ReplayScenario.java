// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogEnvironment;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.journal.JournalReplay;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.ProducedBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Rate of replaying a full journal of the default size, which holds small batches of many logs. The
 * baseline writes as many bytes to one file, and forces it. The journal is in the page cache.
 */
final class ReplayScenario implements Scenario {
    private static final int JOURNAL_BYTES = 256 << 20;
    private static final int BATCH_BYTES = 2 << 10;
    private static final int CHUNK_BYTES = 256 << 10;

    @Override
    public void run(Settings settings, Consumer<Finding> findings) throws Exception {
        for (int logs : List.of(100, 1_000)) {
            try (Workspace workspace = Workspace.in(settings.directory())) {
                Path logsDirectory = workspace.directory().resolve("logs");
                fillJournal(workspace, logsDirectory, logs);
                findings.accept(
                        settings.comparison()
                                .of(
                                        "replay, %d logs".formatted(logs),
                                        "MB/s",
                                        () -> writeBare(workspace),
                                        () -> replay(workspace, logsDirectory)));
            }
        }
    }

    /** Appends until the journal is full, because the fsyncs that would free it never run. */
    private static void fillJournal(Workspace workspace, Path logsDirectory, int count)
            throws IOException {
        FileSystem files = workspace.files();
        files.createDirectories(logsDirectory);
        Journal journal =
                new Journal(
                        files,
                        workspace.directory(),
                        logsDirectory,
                        Clock.SYSTEM,
                        Runnable::run,
                        took -> {});
        journal.start(JOURNAL_BYTES);
        LogEnvironment environment =
                new LogEnvironment(
                        files,
                        Clock.SYSTEM,
                        fsync -> {},
                        new DiskReserve(files, workspace.directory(), Clock.SYSTEM, 0),
                        LogListener.NONE,
                        new ProducerLimit(1),
                        Optional.of(journal),
                        Optional.empty());
        ProducedBatch batch = Batches.of(1, BATCH_BYTES, 1 << 10).get(0);
        List<PartitionLog> logs = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            TopicPartition partition = new TopicPartition("benchmark", new TopicId(1, 1), number);
            PartitionLog log =
                    PartitionLog.open(
                            environment,
                            logsDirectory.resolve(partition.directoryName()),
                            partition,
                            LogConfig.DEFAULT,
                            OptionalLong.empty());
            AppendScenario.appendOne(log, batch);
            log.flush(); // it takes its journal key
            logs.add(log);
        }
        do {
            for (PartitionLog log : logs) {
                AppendScenario.appendOne(log, batch);
            }
        } while (logs.stream().allMatch(log -> log.whenDurable(log.logEndOffset()).isDone()));
        journal.abandon();
        for (PartitionLog log : logs) {
            log.discard(); // keeps the files, and ends the checkpoint without a warning
        }
        if (files.size(workspace.directory().resolve("journal")) < JOURNAL_BYTES * 0.95) {
            throw new IllegalStateException("the journal refused records before it was full");
        }
    }

    private static double writeBare(Workspace workspace) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
        try (BareFile file = new BareFile(workspace.directory().resolve("bare"), Duration.ZERO)) {
            long began = System.nanoTime();
            for (int bytes = 0; bytes < JOURNAL_BYTES; bytes += CHUNK_BYTES) {
                file.write(chunk);
            }
            file.force();
            return Settings.megabytesPerSecond(JOURNAL_BYTES, began);
        }
    }

    /** A replay does not change the journal, so each run does the same work. */
    private static double replay(Workspace workspace, Path logsDirectory) throws IOException {
        long began = System.nanoTime();
        if (JournalReplay.run(workspace.files(), workspace.directory(), logsDirectory)
                != JournalReplay.Outcome.INTACT) {
            throw new IllegalStateException("the journal is damaged");
        }
        return Settings.megabytesPerSecond(JOURNAL_BYTES, began);
    }
}
