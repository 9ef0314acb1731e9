// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.model.Backoff;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.Optional;

/**
 * Tracks the consecutive failures of one kind of work, until its next success. It tells when the
 * work may be tried again, and whether the failures have lasted long enough to report them to
 * operators. Thread-safe.
 */
public final class FailureStreak {
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(250), Duration.ofSeconds(8));

    /** Length of a series from which operators hear of it. Stores fail single requests all day. */
    private static final long REPORTED_NANOS = Duration.ofSeconds(5).toNanos();

    private final Clock clock;
    private String message; // null while the work succeeds
    private int failures;
    private long firstNanos;
    private long lastNanos;

    public FailureStreak(Clock clock) {
        this.clock = clock;
    }

    /** Notes a failure. Returns whether it has made the series {@link #lasting}. */
    public synchronized boolean failed(String why) {
        boolean wasLasting = lasting().isPresent();
        lastNanos = clock.nanoTime();
        firstNanos = failures == 0 ? lastNanos : firstNanos;
        failures++;
        message = why;
        return !wasLasting && lasting().isPresent();
    }

    /** Ends the series. Returns whether it was {@link #lasting}. */
    public synchronized boolean succeeded() {
        boolean wasLasting = lasting().isPresent();
        failures = 0;
        message = null;
        return wasLasting;
    }

    /** Ends a series whose work was not tried for this time. */
    synchronized void forgetAfter(Duration quiet) {
        if (clock.nanoTime() - lastNanos > quiet.toNanos()) {
            succeeded();
        }
    }

    /** Returns whether the last failure is at most this old. */
    synchronized boolean hasFailedWithin(Duration time) {
        return failures > 0 && clock.nanoTime() - lastNanos <= time.toNanos();
    }

    /** Returns whether the pause after the last failure is over. It doubles with each one. */
    public synchronized boolean mayTry() {
        return failures == 0 || clock.nanoTime() - lastNanos >= BACKOFF.after(failures).toNanos();
    }

    /** Returns the last failure of the series, or empty if there is none. */
    public synchronized Optional<String> last() {
        return Optional.ofNullable(message);
    }

    /** Returns the last failure, if the series is long enough for an operator. */
    public synchronized Optional<String> lasting() {
        return last().filter(any -> lastNanos - firstNanos >= REPORTED_NANOS);
    }
}
