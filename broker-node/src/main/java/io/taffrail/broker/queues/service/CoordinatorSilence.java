// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import java.time.Duration;

/**
 * Measures how long a worker's stream has had no answer from the queue's coordinator, and so the
 * worker no response. A worker that leaves after a long silence may be looking for another broker,
 * so it must not count as dead (Q3). Belongs to that stream.
 */
final class CoordinatorSilence {
    /**
     * Longer than the wait of a poll, and shorter than the 5 s after which the packages try another
     * broker.
     */
    private static final Duration NOTICEABLE = Duration.ofSeconds(4);

    /** Time in which a late answer may cross the worker's cancellation. */
    private static final Duration CROSSING = Duration.ofSeconds(1);

    private long answeredNanos;
    private boolean wasLate;

    CoordinatorSilence(long nowNanos) {
        answeredNanos = nowNanos;
    }

    void onAnswer(long nowNanos) {
        wasLate = lasts(NOTICEABLE, nowNanos);
        answeredNanos = nowNanos;
    }

    boolean lasts(Duration time, long nowNanos) {
        return nowNanos - answeredNanos >= time.toNanos();
    }

    /**
     * Returns whether a worker that ends its stream now may be looking for another broker, and is
     * not dead (Q3).
     */
    boolean explainsLeaving(long nowNanos) {
        return lasts(NOTICEABLE, nowNanos) || (wasLate && !lasts(CROSSING, nowNanos));
    }
}
