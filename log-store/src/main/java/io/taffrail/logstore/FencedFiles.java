// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.Directory;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Wraps the file system for one log, and cuts off that log's access once it is closed. Its
 * directory may then be deleted, renamed or used by another log, while a round of fsync or a
 * compaction is still running. Their next access by name throws a {@code LogFailedException}, so
 * they end as in a crash.
 *
 * <p>Open files stay usable, and the fence waits for no fsync. Thread-safe.
 */
final class FencedFiles implements FileSystem {
    /** Kinds of access, from least to most. */
    enum Access {
        NONE,
        READ,
        WRITE
    }

    private final FileSystem files;
    private final ReadWriteLock fence = new ReentrantReadWriteLock();
    private volatile Access allowed = Access.WRITE;

    FencedFiles(FileSystem files) {
        this.files = files;
    }

    /** Refuses all access above {@code most}. Waits for the calls that are in progress. */
    void restrictTo(Access most) {
        fence.writeLock().lock();
        try {
            if (allows(most)) {
                allowed = most;
            }
        } finally {
            fence.writeLock().unlock();
        }
    }

    boolean allows(Access access) {
        return access.compareTo(allowed) <= 0;
    }

    private <T> T with(Access access, Path path, LogGuard.Answer<T> call) throws IOException {
        fence.readLock().lock();
        try {
            require(access, path, null);
            return call.get();
        } catch (NoSuchFileException e) {
            require(Access.WRITE, path, e); // a closed log may have been moved
            throw e;
        } finally {
            fence.readLock().unlock();
        }
    }

    private void require(Access access, Path path, IOException cause) throws LogFailedException {
        if (!allows(access)) {
            throw new LogFailedException(
                    "cannot use " + path + ", because its log is closed", cause);
        }
    }

    private void change(Path path, LogGuard.Change call) throws IOException {
        with(
                Access.WRITE,
                path,
                () -> {
                    call.run();
                    return null;
                });
    }

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        return with(
                mode == OpenMode.READ ? Access.READ : Access.WRITE,
                file,
                () -> files.open(file, mode));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        require(Access.WRITE, directory, null);
        files.syncDirectory(directory);
    }

    @Override
    public Directory openDirectory(Path directory) throws IOException {
        return with(Access.WRITE, directory, () -> files.openDirectory(directory));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        change(directory, () -> files.createDirectories(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        change(from, () -> files.rename(from, to));
    }

    @Override
    public void delete(Path path) throws IOException {
        change(path, () -> files.delete(path));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return with(Access.READ, directory, () -> files.list(directory));
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return with(Access.READ, path, () -> files.exists(path));
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return with(Access.READ, path, () -> files.isDirectory(path));
    }

    @Override
    public long size(Path file) throws IOException {
        return with(Access.READ, file, () -> files.size(file));
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        return with(Access.READ, path, () -> files.usableBytes(path));
    }

    @Override
    public long totalBytes(Path path) throws IOException {
        return with(Access.READ, path, () -> files.totalBytes(path));
    }
}
