// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.fetch;

import java.time.Duration;

/**
 * Time in which a reader stays with the leader after a follower has failed. It grows if that
 * happens often, because each move discards fetched records. Used under the consumer's lock.
 */
final class FollowerPause {
    private static final long FIRST_NANOS = Duration.ofMillis(500).toNanos();
    private static final long LONGEST_NANOS = Duration.ofSeconds(30).toNanos();

    private long lengthNanos;
    private long beganNanos;

    void begin(long nowNanos) {
        boolean again = lengthNanos > 0 && nowNanos - beganNanos < 2 * LONGEST_NANOS;
        lengthNanos = again ? Math.min(2 * lengthNanos, LONGEST_NANOS) : FIRST_NANOS;
        beganNanos = nowNanos;
    }

    boolean lasts(long nowNanos) {
        return lengthNanos > 0 && nowNanos - beganNanos < lengthNanos;
    }
}
