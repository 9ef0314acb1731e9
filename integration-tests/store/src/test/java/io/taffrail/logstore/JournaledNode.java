// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.testsupport.SimulatedClock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Simulated node with a journal and logs. It queues rounds of fsync until the test calls {@link
 * #runOne} or {@link #runAll}.
 */
final class JournaledNode {
    static final Path DATA = Path.of("/data");
    static final Path LOGS = DATA.resolve("logs");
    static final Path JOURNAL = DATA.resolve("journal");

    final SimulatedClock clock = new SimulatedClock();
    final Journal journal;
    private final FileSystem files;
    private final Path data;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Replays and starts the journal. */
    JournaledNode(FileSystem files, int journalBytes) throws IOException {
        this(files, DATA, journalBytes);
    }

    JournaledNode(FileSystem files, Path data, int journalBytes) throws IOException {
        this.files = files;
        this.data = data;
        if (!files.exists(data.resolve("journal"))) {
            files.createDirectories(data.resolve("logs"));
            files.syncDirectory(data);
            files.syncDirectory(data.getParent());
        }
        journal = new Journal(files, data, data.resolve("logs"), clock, tasks::add, took -> {});
        journal.start(journalBytes);
    }

    static TopicPartition partition(int number) {
        return new TopicPartition("orders", new TopicId(1, 2), number);
    }

    static Path directory(int number) {
        return LOGS.resolve(partition(number).directoryName());
    }

    PartitionLog open(int number, LogConfig config, LogListener listener) throws IOException {
        return PartitionLog.open(
                new LogEnvironment(
                        files,
                        clock,
                        tasks::add,
                        new DiskReserve(files, data, clock, 0),
                        listener,
                        new ProducerLimit(100),
                        Optional.of(journal),
                        Optional.empty()),
                data.resolve(DATA.relativize(directory(number))),
                partition(number),
                config,
                OptionalLong.empty());
    }

    /** Runs the oldest task. Returns false if there is none. */
    boolean runOne() {
        Runnable task = tasks.poll();
        if (task != null) {
            task.run();
        }
        return task != null;
    }

    void runAll() {
        while (runOne()) {
            // tasks add further ones
        }
    }

    void delete(int number) throws IOException {
        Path doomed = DATA.resolve("deleted-" + files.list(DATA).size());
        files.rename(directory(number), doomed);
        files.syncDirectory(LOGS);
    }
}
