// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides when a log that is in use gets a checkpoint, and which kind. The log stores its progress
 * once in each interval. After a third of an interval without appends it is put to rest, which
 * means that it needs no more checkpoints until it changes. That costs more, so it happens at most
 * once in each interval. For one thread at a time.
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
