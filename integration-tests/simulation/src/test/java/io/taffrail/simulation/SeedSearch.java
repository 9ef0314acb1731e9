// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testseed.BuildSlice;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * Search for a run that finds a planted bug. No seed is stored, because each change to the product
 * changes all runs. Thread-safe.
 */
public final class SeedSearch {
    /**
     * Limit for whole clusters. A set-up that finds its bug in one run of five misses it once in
     * 800 searches, so give a bug that is rarer than that narrower faults, or a script.
     */
    static final int CLUSTER_SEEDS = 30;

    /** Limit in the soak. Random faults find the rarest bugs once in several hundred runs. */
    private static final int SOAK_SEEDS = 10_000;

    private SeedSearch() {}

    /** Returns the first seed from 1 to {@code lastSeed} that finds the bug, or fails the test. */
    public static long require(Enum<?> bug, int lastSeed, LongPredicate finds) {
        return require(bug, 1, lastSeed, finds);
    }

    /** Searches the seeds of this build's slice, and fails the test if none finds the bug. */
    public static void requireInSoak(Enum<?> bug, LongPredicate finds) {
        require(bug, BuildSlice.firstSeed(), SOAK_SEEDS, finds);
    }

    private static long require(Enum<?> bug, long first, int count, LongPredicate finds) {
        OptionalLong found = LongStream.range(first, first + count).filter(finds).findFirst();
        assertThat(found)
                .describedAs("seed that finds %s, of %d from %d", bug, count, first)
                .isPresent();
        return found.getAsLong();
    }
}
