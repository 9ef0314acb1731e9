// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import java.time.Duration;

/**
 * Size of a run. All amounts of data are multiples of the segment size.
 *
 * @param window time for which one round produces at a steady rate
 * @param warmUp minimum time for which producers run before they are measured
 */
record Scale(int rounds, long segmentBytes, Duration window, Duration warmUp) {
    /** Returns the full or the quick scale, with its usual rounds if {@code rounds} is 0. */
    static Scale of(boolean quick, int rounds) {
        return quick
                ? new Scale(
                        Math.max(1, rounds), 16 << 20, Duration.ofSeconds(3), Duration.ofSeconds(8))
                : new Scale(
                        rounds > 0 ? rounds : 3,
                        128 << 20, // the default of tiered topics
                        Duration.ofSeconds(15),
                        Duration.ofSeconds(45));
    }

    @Override
    public String toString() {
        return "%d rounds, segments of %d MiB".formatted(rounds, segmentBytes >> 20);
    }
}
