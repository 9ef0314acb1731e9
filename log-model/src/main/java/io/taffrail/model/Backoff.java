// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import java.time.Duration;

/**
 * Exponential back-off: pauses between attempts that double with each failure, up to a limit. It is
 * an immutable value, so the caller counts the failures and supplies the randomness.
 *
 * @param first pause after the first failure
 * @param longest limit of the pauses, without jitter
 */
public record Backoff(Duration first, Duration longest) {
    public Backoff {
        if (first.isNegative() || first.isZero() || longest.compareTo(first) < 0) {
            throw new IllegalArgumentException(
                    "expected 0 < first <= longest, but got " + first + " and " + longest);
        }
    }

    /** Returns the pause after this many failures in a row. It is zero if there was none. */
    public Duration after(int failures) {
        if (failures <= 0) {
            return Duration.ZERO;
        }
        long firstNanos = first.toNanos();
        int doublings = failures - 1;
        boolean overflows = doublings >= Long.numberOfLeadingZeros(firstNanos);
        return overflows
                ? longest
                : Duration.ofNanos(Math.min(longest.toNanos(), firstNanos << doublings));
    }

    /**
     * Returns the pause of {@link #after}, times a factor between 0.5 and 1.5. So callers that have
     * failed together do not retry together.
     *
     * @param random uniformly distributed, from 0 to 1
     */
    public Duration withJitterAfter(int failures, double random) {
        return Duration.ofNanos((long) (after(failures).toNanos() * (0.5 + random)));
    }
}
