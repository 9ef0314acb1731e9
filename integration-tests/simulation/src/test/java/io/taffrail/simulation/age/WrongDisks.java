// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.testsupport.ForwardingFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Disks that make correct brokers act like ones that waste space or writes. */
final class WrongDisks {
    private WrongDisks() {}

    /**
     * Returns a disk that writes and discards a copy of each segment whenever a log gets a new one.
     */
    static FileSystem copyingAllSegments(FileSystem disk) {
        return new ForwardingFileSystem(disk) {
            @Override
            public LogFile open(Path file, OpenMode mode) throws IOException {
                if (mode == OpenMode.CREATE && isSegment(file)) {
                    for (Path other : list(file.getParent())) {
                        if (isSegment(other)) {
                            copyAndDiscard(disk, other);
                        }
                    }
                }
                return super.open(file, mode);
            }
        };
    }

    private static boolean isSegment(Path file) {
        return file.toString().endsWith(".log");
    }

    private static void copyAndDiscard(FileSystem disk, Path segment) throws IOException {
        Path copy = Path.of(segment + CompactionSwap.SUFFIX);
        try (LogFile file = disk.open(copy, FileSystem.OpenMode.CREATE)) {
            file.write(0, ByteBuffer.allocate((int) disk.size(segment)));
        }
        disk.delete(copy);
    }

    /** Returns a disk that reports the reserve as free in addition. */
    static FileSystem hidingTheReserve(FileSystem disk) {
        return new ForwardingFileSystem(disk) {
            @Override
            public long usableBytes(Path path) throws IOException {
                return super.usableBytes(path) + AgeCluster.RESERVE_BYTES;
            }
        };
    }

    /** Returns a disk that moves the files of a deleted log out of the broker's sight. */
    static FileSystem keepingDeletedLogs(FileSystem disk) {
        return new ForwardingFileSystem(disk) {
            @Override
            public void delete(Path path) throws IOException {
                if (path.getParent().toString().endsWith(".deleted")) {
                    Path root = path.getRoot();
                    rename(path, root.resolve("kept-" + list(root).size()));
                } else {
                    super.delete(path);
                }
            }
        };
    }
}
