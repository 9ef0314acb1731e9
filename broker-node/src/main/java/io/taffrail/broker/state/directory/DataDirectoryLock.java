// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps other processes out of a data directory with a file lock. The operating system holds the
 * lock, so that it ends with the process. The file is never deleted, because two processes could
 * then lock two different files of that name. For operators, it contains the id of the process that
 * holds the lock.
 *
 * <p>A second attempt in the same process must not even open the file: POSIX releases the locks
 * that a process has on a file as soon as it closes any descriptor of it.
 */
record DataDirectoryLock(FileChannel channel, Path directory) implements Closeable {
    static final String FILE_NAME = "lock";

    private static final int MAX_PID_DIGITS = 20;
    private static final Set<Path> HELD_HERE = ConcurrentHashMap.newKeySet(); // real paths

    static DataDirectoryLock take(Path directory) throws IOException {
        Path real = directory.toRealPath();
        if (!HELD_HERE.add(real)) {
            throw inUse(directory, "process " + ProcessHandle.current().pid());
        }
        boolean taken = false;
        try {
            DataDirectoryLock lock = new DataDirectoryLock(lockedFile(directory), real);
            taken = true;
            return lock;
        } finally {
            if (!taken) {
                HELD_HERE.remove(real);
            }
        }
    }

    private static FileChannel lockedFile(Path directory) throws IOException {
        FileChannel channel = FileChannel.open(directory.resolve(FILE_NAME), CREATE, READ, WRITE);
        boolean taken = false;
        try {
            taken = channel.tryLock() != null;
            if (!taken) {
                throw inUse(directory, holder(channel));
            }
            writePid(channel);
            return channel;
        } finally {
            if (!taken) {
                channel.close();
            }
        }
    }

    private static DataDirectoryException inUse(Path directory, String holder) {
        return new DataDirectoryException(
                directory
                        + " is in use: "
                        + holder
                        + " holds "
                        + directory.resolve(FILE_NAME)
                        + ". Stop that process, or set data.dir to another directory");
    }

    private static void writePid(FileChannel channel) throws IOException {
        channel.truncate(0);
        ByteBuffer pid = US_ASCII.encode(ProcessHandle.current().pid() + "\n");
        while (pid.hasRemaining()) {
            channel.write(pid, pid.position());
        }
    }

    private static String holder(FileChannel channel) throws IOException {
        ByteBuffer pid = ByteBuffer.allocate(MAX_PID_DIGITS);
        channel.read(pid, 0);
        String text = US_ASCII.decode(pid.flip()).toString().strip();
        return text.matches("[0-9]+") ? "process " + text : "another process";
    }

    @Override
    public void close() throws IOException {
        if (channel.isOpen()) { // otherwise the lock may have been taken again
            channel.close();
            HELD_HERE.remove(directory);
        }
    }
}
