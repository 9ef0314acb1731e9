// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogEnvironment;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Directory for the files of one scenario, with the services that a server gives to its logs.
 * Closing it deletes all files.
 */
final class Workspace implements AutoCloseable {
    private static final int FLUSHERS = 2;

    private final Path directory;
    private final FileSystem files;
    private final ExecutorService flushers = Executors.newFixedThreadPool(FLUSHERS);
    private int logs;

    private Workspace(Path directory, FileSystem files) {
        this.directory = directory;
        this.files = files;
    }

    static Workspace in(Path parent) throws IOException {
        return in(parent, new NioFileSystem());
    }

    static Workspace in(Path parent, FileSystem files) throws IOException {
        return new Workspace(Files.createTempDirectory(parent, "taffrail-benchmark-"), files);
    }

    Path directory() {
        return directory;
    }

    FileSystem files() {
        return files;
    }

    /** Creates the log of a new partition. */
    PartitionLog newLog(LogConfig config) throws IOException {
        return newLog(config, Clock.SYSTEM);
    }

    PartitionLog newLog(LogConfig config, Clock clock) throws IOException {
        logs++;
        return open(config, new TopicPartition("benchmark", new TopicId(1, logs), 0), clock);
    }

    /** Opens the log of a partition with the files that its directory has. */
    PartitionLog open(LogConfig config, TopicPartition partition) throws IOException {
        return open(config, partition, Clock.SYSTEM);
    }

    private PartitionLog open(LogConfig config, TopicPartition partition, Clock clock)
            throws IOException {
        LogEnvironment environment =
                new LogEnvironment(
                        files,
                        clock,
                        flushers,
                        new DiskReserve(files, directory, Clock.SYSTEM, 0),
                        LogListener.NONE);
        return PartitionLog.open(
                environment,
                directory.resolve(partition.topicId() + "-" + partition.partition()),
                partition,
                config,
                OptionalLong.empty());
    }

    /** Abandons a log and deletes its files. */
    void discard(PartitionLog log) throws IOException {
        log.abandon();
        delete(log.directory());
    }

    static void delete(Path fileOrDirectory) throws IOException {
        List<Path> paths;
        try (Stream<Path> found = Files.walk(fileOrDirectory)) {
            paths = found.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : paths) {
            Files.delete(path);
        }
    }

    @Override
    public void close() throws IOException {
        flushers.shutdown();
        delete(directory);
    }
}
