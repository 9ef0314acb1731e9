// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.Directory;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.files.TooManyOpenFilesException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the file system of one log, so that a lack of file descriptors never leaves a truncation
 * half done. If the process has no descriptor left, opening a file normally throws {@link
 * TooManyOpenFilesException}. Only the thread inside {@link #patiently} waits for a descriptor
 * instead.
 */
final class DescriptorWaitingFiles implements FileSystem {
    private static final Logger LOG = LoggerFactory.getLogger(DescriptorWaitingFiles.class);
    private static final long RETRY_NANOS = Duration.ofMillis(5).toNanos();

    private final FileSystem files;
    private volatile Thread patient;
    private volatile boolean waiting;

    DescriptorWaitingFiles(FileSystem files) {
        this.files = files;
    }

    /**
     * Runs a change that must not stop halfway. Only one may run at a time.
     *
     * @throws TooManyOpenFilesException if there is no file descriptor before the change begins;
     *     then nothing was changed
     */
    void patiently(Path directory, LogGuard.Change change) throws IOException {
        files.openDirectory(directory).close();
        patient = Thread.currentThread();
        try {
            change.run();
        } finally {
            patient = null;
            waiting = false;
        }
    }

    /** Returns whether a change waits for a file descriptor. It holds the log's lock meanwhile. */
    boolean isWaiting() {
        return waiting;
    }

    private interface Opening<T> {
        T run() throws IOException;
    }

    private <T> T open(Opening<T> opening) throws IOException {
        for (boolean told = false; ; told = true) {
            try {
                T opened = opening.run();
                if (told) {
                    waiting = false;
                }
                return opened;
            } catch (TooManyOpenFilesException e) {
                if (Thread.currentThread() != patient) {
                    throw e;
                }
                waiting = true;
                if (!told) {
                    LOG.warn(
                            "a truncation is waiting, because this process has no file descriptor"
                                    + " left; raise its limit of open files: {}",
                            e.getMessage());
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        return open(() -> files.open(file, mode));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return open(() -> files.list(directory));
    }

    @Override
    public Directory openDirectory(Path directory) throws IOException {
        return open(() -> files.openDirectory(directory));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        open(() -> {
            files.syncDirectory(directory);
            return null;
        });
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        files.createDirectories(directory);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return files.isDirectory(path);
    }

    @Override
    public long size(Path file) throws IOException {
        return files.size(file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        files.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        files.delete(path);
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        return files.usableBytes(path);
    }

    @Override
    public long totalBytes(Path path) throws IOException {
        return files.totalBytes(path);
    }
}
