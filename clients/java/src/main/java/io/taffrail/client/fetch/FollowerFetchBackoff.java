// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.fetch;

import io.taffrail.model.Backoff;
import java.time.Duration;

/**
 * Decides how long a consumer reads a partition from the leader after reading from a follower has
 * failed. The time grows if that happens often, because each move discards fetched records. Used
 * under the consumer's lock.
 */
final class FollowerFetchBackoff {
    private static final Backoff PAUSES =
            new Backoff(Duration.ofMillis(500), Duration.ofSeconds(30));

    private int failures;
    private long beganNanos;

    void begin(long nowNanos) {
        boolean again = nowNanos - beganNanos < 2 * PAUSES.longest().toNanos();
        failures = again ? failures + 1 : 1;
        beganNanos = nowNanos;
    }

    boolean lasts(long nowNanos) {
        return failures > 0 && nowNanos - beganNanos < PAUSES.after(failures).toNanos();
    }
}
