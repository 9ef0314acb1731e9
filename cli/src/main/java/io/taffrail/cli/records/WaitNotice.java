// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.cli.StandardError;
import io.taffrail.client.TaffrailException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Message on stderr that says why a command is waiting. It appears after some seconds and is
 * repeated from time to time. The client retries silently, so without this the user would see
 * nothing.
 */
final class WaitNotice implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final Duration REMINDER = Duration.ofSeconds(30);
    private static final long LOOK_EVERY_MS = 250;

    private final StandardError err;
    private final Supplier<Optional<TaffrailException>> lastFailure;
    private final Duration patience;
    private final CountDownLatch closed = new CountDownLatch(1);

    private WaitNotice(
            StandardError err,
            Supplier<Optional<TaffrailException>> lastFailure,
            Duration patience) {
        this.err = err;
        this.lastFailure = lastFailure;
        this.patience = patience;
    }

    /**
     * Starts checking, on its own thread.
     *
     * @param lastFailure returns why the last attempt failed, or empty if it succeeded
     */
    static WaitNotice start(StandardError err, Supplier<Optional<TaffrailException>> lastFailure) {
        return start(err, lastFailure, PATIENCE);
    }

    /**
     * Starts checking, as {@link #start(StandardError, Supplier)} does.
     *
     * @param patience how long the client may wait before the first message
     */
    static WaitNotice start(
            StandardError err,
            Supplier<Optional<TaffrailException>> lastFailure,
            Duration patience) {
        WaitNotice notice = new WaitNotice(err, lastFailure, patience);
        Thread.ofPlatform().daemon().name("wait-notice").start(notice::look);
        return notice;
    }

    private void look() {
        long dueNanos = 0;
        boolean waiting = false;
        try {
            while (!closed.await(LOOK_EVERY_MS, TimeUnit.MILLISECONDS)) {
                Optional<TaffrailException> failure = lastFailure.get();
                long now = System.nanoTime();
                if (failure.isPresent() && !waiting) {
                    dueNanos = now + patience.toNanos();
                } else if (failure.isPresent() && now - dueNanos >= 0) {
                    err.println("waiting and retrying: " + failure.get().getMessage());
                    dueNanos = now + REMINDER.toNanos();
                }
                waiting = failure.isPresent();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
