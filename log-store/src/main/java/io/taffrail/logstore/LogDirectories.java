// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Identification of the partition that a log directory belongs to. */
public final class LogDirectories {
    private LogDirectories() {}

    /**
     * Returns the partition whose log is in {@code directory}, according to its checkpoint or,
     * without a usable one, its name. Returns empty if neither names a partition.
     */
    public static Optional<TopicPartition> partitionOf(FileSystem files, Path directory)
            throws IOException {
        try {
            Optional<LogCheckpointFile> checkpoint = LogCheckpointFile.read(files, directory);
            if (checkpoint.isPresent()) {
                return checkpoint.map(LogCheckpointFile::partition);
            }
        } catch (DamagedFileException e) {
            // Try the name of the directory instead.
        }
        try {
            return Optional.of(
                    TopicPartition.parseDirectoryName(
                            directory.toAbsolutePath().getFileName().toString()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Throws an exception if {@code directory} holds the log of another partition. */
    static void requireIdentity(FileSystem files, Path directory, TopicPartition partition)
            throws IOException {
        Optional<TopicPartition> found = partitionOf(files, directory);
        if (found.isPresent() && !found.get().equals(partition)) {
            throw new IOException(
                    directory
                            + " holds the log of "
                            + found.get().directoryName()
                            + ", not of "
                            + partition.directoryName());
        }
    }
}
