// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Provides what a data directory needs from its machine besides files: a lock, the ids of the boot
 * and of the disk's attachment, and new unique ids. A simulated disk has its own implementation.
 */
public interface HostMachine {
    /** Machine that this process runs on. */
    HostMachine LOCAL =
            new HostMachine() {
                @Override
                public Closeable lock(Path directory) throws IOException {
                    return DataDirectoryLock.take(directory);
                }

                @Override
                public Optional<String> bootId() throws IOException {
                    Path file = Path.of("/proc/sys/kernel/random/boot_id");
                    return Files.isReadable(file)
                            ? Optional.of(Files.readString(file).strip())
                            : Optional.empty();
                }

                @Override
                public Optional<String> diskAttachment(Path directory) throws IOException {
                    return DiskAttachment.of(directory);
                }
            };

    /**
     * Locks {@code directory}, which must exist, until the result is closed or this process ends.
     *
     * @throws DataDirectoryException if the directory is locked already
     */
    Closeable lock(Path directory) throws IOException;

    /**
     * Returns an id that changes when the kernel is started. While it stays the same, everything
     * that was written is still there. Empty if the kernel has no such id.
     */
    Optional<String> bootId() throws IOException;

    /**
     * Returns an id that changes when the disk that holds {@code directory} is attached again. A
     * network volume that was detached by force may lack data that the kernel had not written to it
     * yet. Empty if the kernel has no such id.
     */
    default Optional<String> diskAttachment(Path directory) throws IOException {
        return Optional.empty();
    }

    /** Returns a new unique id, for a directory or a process. */
    default UUID newId() {
        return UUID.randomUUID();
    }
}
