// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;

/**
 * Stdout of a command. Distinguishes a reader that closed the pipe, as {@code head} does, from a
 * failed write.
 */
public final class StandardOutput extends OutputStream {
    /**
     * Call of {@code poll(2)} that asks for no events, so that it reports only errors and hang-ups.
     */
    interface Poll {
        int events(FileDescriptor file, long atMostMs) throws ReflectiveOperationException;
    }

    private static final Optional<Poll> POLL = findPoll();

    private static final int POLLERR = 8;
    private static final int POLLHUP = 16;

    private final OutputStream target;
    private volatile boolean pipeBroken;
    private volatile Optional<Poll> poll; // empty: cannot detect that the reader has left

    StandardOutput(OutputStream target) {
        this(target, POLL);
    }

    StandardOutput(OutputStream target, Optional<Poll> poll) {
        this.target = target;
        this.poll = poll;
    }

    /**
     * Waits until the reader has closed the pipe, as {@code head} does after its last line. Java
     * has no API for this, so this method calls an internal one that Java's sockets use. If Java
     * does not allow that, the command notices a closed pipe only at its next write.
     *
     * @return true if the reader has closed the pipe, false if {@code atMost} has passed
     */
    boolean awaitReaderGone(Duration atMost) throws InterruptedException {
        if (target instanceof FileOutputStream file && poll.isPresent()) {
            try {
                int events = poll.get().events(file.getFD(), atMost.toMillis());
                if (events == 0 || (events & (POLLERR | POLLHUP)) != 0) {
                    return events != 0;
                }
                // Another event, such as POLLNVAL for a terminal on macOS, would return at once
                // each time.
                poll = Optional.empty();
            } catch (IOException | ReflectiveOperationException e) {
                // wait without polling
            }
        }
        Thread.sleep(atMost.toMillis());
        return false;
    }

    /** Returns whether the reader is known to have closed the pipe. Does not wait. */
    public boolean hasReaderLeft() {
        try {
            return pipeBroken || awaitReaderGone(Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static Optional<Poll> findPoll() {
        try {
            Method poll =
                    Class.forName("sun.nio.ch.Net")
                            .getDeclaredMethod("poll", FileDescriptor.class, int.class, long.class);
            poll.setAccessible(true);
            return Optional.of((file, atMostMs) -> (int) poll.invoke(null, file, 0, atMostMs));
        } catch (ReflectiveOperationException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /** Failed write because the reader has closed the pipe. The command ends without an error. */
    public static final class ReaderGoneException extends IOException {
        private static final long serialVersionUID = 1;

        ReaderGoneException(IOException cause) {
            super("the reader of stdout has closed it", cause);
        }
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        try {
            target.write(bytes, offset, length);
        } catch (IOException e) {
            pipeBroken = String.valueOf(e.getMessage()).contains("Broken pipe");
            throw pipeBroken
                    ? new ReaderGoneException(e)
                    : new CommandFailedException("cannot write to stdout: " + e.getMessage(), e);
        }
    }

    @Override
    public void flush() throws IOException {
        target.flush();
    }
}
