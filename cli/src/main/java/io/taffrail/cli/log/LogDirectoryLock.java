// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.taffrail.cli.CommandFailedException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a second writer out of a log's directory while a command writes there. Otherwise that
 * writer would truncate and overwrite the first one's files. A server locks its whole data
 * directory, so the log of a server is locked there as well. The operating system holds the locks,
 * so they end with the process. The lock files are never deleted, because two processes could then
 * lock two different files of the same name.
 */
record LogDirectoryLock(List<FileChannel> channels) implements Closeable {
    static final String FILE_NAME = ".lock";

    /** Name of the lock file that a server holds in its data directory. */
    static final String SERVER_FILE_NAME = "lock";

    /** Locks {@code directory}, which must exist. */
    static LogDirectoryLock take(Path directory) throws IOException {
        LogDirectoryLock taken = new LogDirectoryLock(new ArrayList<>());
        boolean complete = false;
        try {
            Optional<Path> ofServer = lockOfServer(directory);
            if (ofServer.isPresent()) {
                FileChannel channel =
                        taken.lock(
                                ofServer.get(),
                                directory
                                        + ": a running server uses this log. Stop the server first: the"
                                        + " process that locks ");
                // The next server names this process if it finds the directory locked.
                channel.truncate(0);
                channel.write(US_ASCII.encode(ProcessHandle.current().pid() + "\n"));
            }
            taken.lock(
                    directory.resolve(FILE_NAME),
                    directory
                            + ": another process is appending to this log. Wait for it, or stop the"
                            + " process that locks ");
            complete = true;
            return taken;
        } finally {
            if (!complete) {
                taken.close();
            }
        }
    }

    /** Returns the lock file of the data directory that contains the log, if a server made it. */
    private static Optional<Path> lockOfServer(Path directory) throws IOException {
        Path logs = directory.toRealPath().getParent();
        Path data = logs == null ? null : logs.getParent();
        return Optional.ofNullable(data)
                .filter(path -> Files.exists(path.resolve("node.properties")))
                .map(path -> path.resolve(SERVER_FILE_NAME));
    }

    private FileChannel lock(Path file, String refusal) throws IOException {
        FileChannel channel = FileChannel.open(file, CREATE, WRITE);
        channels.add(channel);
        boolean taken = false;
        try {
            taken = channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            // This process holds the lock itself: report it in the same way.
        }
        if (!taken) {
            throw new CommandFailedException(refusal + file);
        }
        return channel;
    }

    @Override
    public void close() throws IOException {
        for (FileChannel channel : channels) {
            channel.close();
        }
    }
}
