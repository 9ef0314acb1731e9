// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.simulation.SimBroker;
import io.taffrail.testsupport.ForwardingFileSystem;
import io.taffrail.testsupport.ForwardingLogFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Observer of all brokers' disks. It counts the bytes that they write, and checks that compaction
 * spares the reserve.
 */
final class DiskWatch {
    /** Compaction may borrow a quarter of the reserve, and small files take a little unnoticed. */
    private static final long LEAST_FREE_BYTES = AgeCluster.RESERVE_BYTES * 3 / 4 - (4 << 10);

    private final Findings findings;
    private final Map<Path, Long> rewrittenBytes = new HashMap<>(); // by the log's directory
    private final Map<Path, Runnable> interruptions = new HashMap<>();
    private long writtenBytes;

    DiskWatch(Findings findings) {
        this.findings = findings;
    }

    static boolean isRewrite(Path file) {
        return file.toString().endsWith(CompactionSwap.SUFFIX);
    }

    /** Returns the size of each file below a directory. */
    static SortedMap<Path, Long> files(SimBroker broker, Path directory) {
        SortedMap<Path, Long> sizes = new TreeMap<>();
        try {
            for (Path path : broker.disk().list(directory)) {
                if (broker.disk().isDirectory(path)) {
                    sizes.putAll(files(broker, path));
                } else {
                    sizes.put(path, broker.disk().size(path));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return sizes;
    }

    /** Returns the space in use, including that of deleted files that are still open. */
    static long usedBytes(SimBroker broker) {
        try {
            return broker.disk().totalBytes(SimBroker.DATA)
                    - broker.disk().usableBytes(SimBroker.DATA);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long writtenBytes() {
        return writtenBytes;
    }

    /** Returns what compaction has written for all replicas of this log's partition. */
    long rewrittenBytes(PartitionLog log) {
        return rewrittenBytes.getOrDefault(log.directory(), 0L);
    }

    /**
     * Runs an action inside the next pass of compaction over a partition, when it forces its first
     * copy. Otherwise a pass takes no simulated time, and nothing could happen during it.
     */
    void interruptCompaction(PartitionLog log, Runnable action) {
        interruptions.put(log.directory(), action);
    }

    boolean awaitsCompaction() {
        return !interruptions.isEmpty();
    }

    void cancelInterruptions() {
        interruptions.clear();
    }

    FileSystem watched(SimBroker broker, FileSystem disk) {
        return new ForwardingFileSystem(disk) {
            @Override
            public LogFile open(Path file, OpenMode mode) throws IOException {
                return new WatchedFile(super.open(file, mode), broker, file);
            }
        };
    }

    private final class WatchedFile extends ForwardingLogFile {
        private final SimBroker broker;
        private final Path path;

        WatchedFile(LogFile file, SimBroker broker, Path path) {
            super(file);
            this.broker = broker;
            this.path = path;
        }

        @Override
        public void write(long position, ByteBuffer... sources) throws IOException {
            long bytes = 0;
            for (ByteBuffer source : sources) {
                bytes += source.remaining();
            }
            writtenBytes += bytes;
            if (isRewrite(path)) {
                rewrittenBytes.merge(path.getParent(), bytes, Long::sum);
                long freeBytes = broker.disk().usableBytes(path) - bytes;
                if (freeBytes < LEAST_FREE_BYTES) {
                    findings.violated(
                            Violation.RESERVE_USED,
                            "%s leaves %d bytes free on %s".formatted(path, freeBytes, broker));
                }
            }
            super.write(position, sources);
        }

        @Override
        public void force() throws IOException {
            if (isRewrite(path)) {
                Optional.ofNullable(interruptions.remove(path.getParent()))
                        .ifPresent(Runnable::run);
            }
            super.force();
        }
    }
}
