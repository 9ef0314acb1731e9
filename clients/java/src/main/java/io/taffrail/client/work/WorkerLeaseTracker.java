// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.work;

import io.taffrail.model.Clock;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Tracks whether a queue worker can still trust its lease on its tasks (Q3). It reads both the
 * monotonic and the wall clock, because the first stops while the machine is suspended. The
 * worker's monitor guards it.
 */
final class WorkerLeaseTracker {
    private static final long LENGTH_MS = 10_000;
    private static final long LENGTH_NANOS = TimeUnit.MILLISECONDS.toNanos(LENGTH_MS);

    /** The queue ignores a report before the stream's first poll, which response 2 answers. */
    private static final int REPORTS_AFTER_BREAK = 2;

    private final Clock clock;
    private long eventNanos; // of the last response or break
    private long eventWallMs; // because the other clock stops while the machine is suspended
    private boolean isStale;
    private OptionalLong brokenSinceNanos = OptionalLong.empty();
    private int dueReports;

    WorkerLeaseTracker(Clock clock) {
        this.clock = clock;
        this.eventNanos = clock.nanoTime();
        this.eventWallMs = clock.wallMs();
    }

    /**
     * Returns whether this process was paused, so that the tasks of the present stream may be lost.
     * A process that runs gets a response or breaks its stream within half of the lease.
     */
    boolean isStale() {
        return isStaleAt(clock.nanoTime(), clock.wallMs());
    }

    private boolean isStaleAt(long nanos, long wallMs) {
        isStale |= nanos - eventNanos >= LENGTH_NANOS || wallMs - eventWallMs >= LENGTH_MS;
        return isStale;
    }

    /** Notes a response. Returns false if it is stale: it may have waited in a buffer. */
    boolean renew() {
        long nanos = clock.nanoTime();
        long wallMs = clock.wallMs();
        if (isStaleAt(nanos, wallMs)) {
            return false;
        }
        eventNanos = nanos;
        eventWallMs = wallMs;
        brokenSinceNanos = OptionalLong.empty();
        return true;
    }

    void onBreak() {
        eventNanos = clock.nanoTime();
        eventWallMs = clock.wallMs();
        isStale = false;
        brokenSinceNanos = OptionalLong.of(brokenSinceNanos.orElse(eventNanos));
        dueReports = REPORTS_AFTER_BREAK;
    }

    /** Returns whether no broker has answered for a whole lease since a break. */
    boolean hasExpired() {
        return brokenSinceNanos.isPresent()
                && clock.nanoTime() - brokenSinceNanos.getAsLong() >= LENGTH_NANOS;
    }

    /** Returns whether to name all running tasks after this response, to learn which are lost. */
    boolean takeDueReport() {
        boolean isDue = dueReports > 0;
        dueReports = Math.max(0, dueReports - 1);
        return isDue;
    }
}
