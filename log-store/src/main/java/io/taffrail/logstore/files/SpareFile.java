// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.files;

import io.taffrail.logstore.files.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;

/**
 * Reserves a little disk space in a file, which is freed when another program has filled the disk.
 * A log must write its new start before it deletes a segment, so it could free nothing without that
 * space. The contents mean nothing, and a crash may leave any part of them. Thread-safe.
 */
public final class SpareFile {
    public static final String FILE_NAME = "spare";

    private static final int STEP_BYTES = 64 << 10;

    private final FileSystem files;
    private final Path directory;
    private final Path path;

    public SpareFile(FileSystem files, Path directory) {
        this(files, directory, FILE_NAME);
    }

    public SpareFile(FileSystem files, Path directory, String name) {
        this.files = files;
        this.directory = directory;
        this.path = directory.resolve(name);
    }

    /** Lets the file grow to {@code bytes}, if the disk then still has as many free. */
    public synchronized void fill(long bytes) throws IOException {
        long size = size();
        if (size >= bytes || files.usableBytes(directory) < 2 * bytes - size) {
            return;
        }
        Random noise = new Random(size); // a file system that compresses gives zeros no space
        byte[] step = new byte[STEP_BYTES];
        try (LogFile file = files.open(path, OpenMode.CREATE)) {
            for (long at = size; at < bytes; at += STEP_BYTES) {
                noise.nextBytes(step);
                file.write(at, ByteBuffer.wrap(step, 0, (int) Math.min(STEP_BYTES, bytes - at)));
            }
        }
    }

    /**
     * Frees half of the space. The rest serves the next attempt, because another program may take
     * this half first. Returns false if nothing was left.
     */
    public synchronized boolean release() throws IOException {
        long size = size();
        if (size == 0) {
            return false;
        }
        shrinkTo(size < STEP_BYTES ? 0 : size / 2);
        return true;
    }

    /** Frees what the disk lacks of {@code freeBytes}, but keeps at least {@code keptBytes}. */
    public synchronized void releaseUntil(long freeBytes, long keptBytes) throws IOException {
        long lackingBytes = freeBytes - files.usableBytes(directory);
        if (lackingBytes > 0 && size() > keptBytes) {
            shrinkTo(Math.max(keptBytes, size() - lackingBytes));
        }
    }

    private void shrinkTo(long bytes) throws IOException {
        try (LogFile file = files.open(path, OpenMode.READ_WRITE)) {
            file.truncate(bytes);
            file.force(); // some file systems reuse blocks only after their next commit
        }
    }

    /** Calls {@link #release} if the disk has less free space than that adds. */
    public synchronized void releaseIfFull() throws IOException {
        long size = size();
        if (size > 0 && files.usableBytes(directory) < size / 2) {
            release();
        }
    }

    private long size() throws IOException {
        return files.exists(path) ? files.size(path) : 0;
    }
}
