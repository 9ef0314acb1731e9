// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decision when a log that is not at rest gets which checkpoint. A log in use stores its progress
 * once in each interval. It rests after a third of an interval without appends, but at most once in
 * each interval, because that costs more. For one thread at a time.
 */
final class LogCheckpointSchedule {
    enum Step {
        WAIT,
        STORE,
        REST
    }

    private boolean inUse;
    private long endOffset;
    private long appendedNanos;
    private long storedNanos;
    private OptionalLong restedNanos = OptionalLong.empty();

    /** Returns the time between two calls of {@link #next}. */
    static Duration lookEvery(Duration interval) {
        return Duration.ofMillis(Math.max(1, interval.toMillis() / 10));
    }

    Step next(long logEndOffset, long nowNanos, Duration interval) {
        if (!inUse) {
            inUse = true;
            storedNanos = nowNanos;
            appendedNanos = nowNanos;
        }
        if (logEndOffset != endOffset) {
            endOffset = logEndOffset;
            appendedNanos = nowNanos;
        }
        long intervalNanos = interval.toNanos();
        if (nowNanos - appendedNanos >= intervalNanos / 3
                && (restedNanos.isEmpty() || nowNanos - restedNanos.getAsLong() >= intervalNanos)) {
            inUse = false;
            restedNanos = OptionalLong.of(nowNanos);
            return Step.REST;
        }
        if (nowNanos - storedNanos >= intervalNanos) {
            storedNanos = nowNanos;
            return Step.STORE;
        }
        return Step.WAIT;
    }
}
