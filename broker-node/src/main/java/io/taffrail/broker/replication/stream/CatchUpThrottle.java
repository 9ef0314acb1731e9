// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.model.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Shared speed limit for all replicas of this broker that catch up. It is a token bucket of bytes,
 * from which leaders get credit. The limit can change at any time. Thread-safe.
 *
 * <p>A stream that finds too few bytes reserves its grant, and collects it when the bucket has
 * earned it. So streams are served in order. Otherwise the one whose timer fires first would take
 * every grant.
 */
public final class CatchUpThrottle {
    /** Value for no limit. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final int BURSTS_PER_SECOND = 4;

    private final Clock clock;
    private long bytesPerSecond;
    private long earnedBytes; // since the start
    private long reservedBytes; // since the start; the bucket holds the difference
    private int limitChanges;
    private long filledNanos;

    /** Creates a throttle with an empty bucket. */
    public CatchUpThrottle(Clock clock, long bytesPerSecond) {
        this.clock = clock;
        this.filledNanos = clock.nanoTime();
        setBytesPerSecond(bytesPerSecond);
    }

    /**
     * Changes the limit immediately.
     *
     * @throws IllegalArgumentException if it is not positive
     */
    public synchronized void setBytesPerSecond(long limit) {
        if (limit < 1) {
            throw new IllegalArgumentException(
                    "the limit must be at least 1 byte per second, but is " + limit);
        }
        if (limit != bytesPerSecond) {
            bytesPerSecond = limit;
            limitChanges++; // cancels the reservations, which a lower limit may need hours to earn
            earnedBytes =
                    Math.max(reservedBytes, Math.min(earnedBytes, reservedBytes + burstBytes()));
        }
    }

    StreamAllowance newShare() {
        return new StreamAllowance();
    }

    /**
     * Access of one stream to the bucket. It needs no closing: at most one grant is lost with it.
     */
    final class StreamAllowance {
        private long grantBytes; // 0 without a reservation
        private long dueAtEarnedBytes;
        private int seenLimitChanges;

        /**
         * Takes up to {@code wantedBytes}, but at most half of a full bucket. Returns 0 if the
         * stream must ask again later.
         */
        long take(long wantedBytes) {
            synchronized (CatchUpThrottle.this) {
                if (bytesPerSecond == UNLIMITED) {
                    return wantedBytes;
                }
                fill();
                if (grantBytes == 0 || seenLimitChanges != limitChanges) {
                    grantBytes = Math.min(wantedBytes, (burstBytes() + 1) / 2);
                    reservedBytes += grantBytes;
                    dueAtEarnedBytes = reservedBytes;
                    seenLimitChanges = limitChanges;
                }
                long taken = earnedBytes < dueAtEarnedBytes ? 0 : Math.min(wantedBytes, grantBytes);
                grantBytes -= taken;
                return taken;
            }
        }
    }

    private void fill() {
        long now = clock.nanoTime();
        double seconds = (now - filledNanos) / (double) TimeUnit.SECONDS.toNanos(1);
        double added = Math.min(seconds * (double) bytesPerSecond, (double) burstBytes());
        if (added >= 1) {
            earnedBytes = Math.min(earnedBytes + (long) added, reservedBytes + burstBytes());
            filledNanos = now;
        }
    }

    private long burstBytes() {
        return Math.max(1, bytesPerSecond / BURSTS_PER_SECOND);
    }
}
