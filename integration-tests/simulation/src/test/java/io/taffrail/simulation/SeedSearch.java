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
    public static final int CLUSTER_SEEDS = 30;

    /**
     * Limit for whole clusters in the soak, whose random faults find some bugs once in 200 runs.
     */
    public static final int SOAK_CLUSTER_SEEDS = 1_500;

    private SeedSearch() {}

    /** Returns the first seed from 1 to {@code lastSeed} that finds the bug, or fails the test. */
    public static long require(Enum<?> bug, int lastSeed, LongPredicate finds) {
        return require(bug, 1, lastSeed, finds);
    }

    /**
     * Returns the first of {@code count} seeds of this build's slice that finds the bug, or fails
     * the test.
     */
    public static long requireInSoak(Enum<?> bug, int count, LongPredicate finds) {
        return require(bug, BuildSlice.firstSeed(), count, finds);
    }

    private static long require(Enum<?> bug, long first, int count, LongPredicate finds) {
        OptionalLong found = LongStream.range(first, first + count).filter(finds).findFirst();
        assertThat(found)
                .describedAs("seed that finds %s, of %d from %d", bug, count, first)
                .isPresent();
        return found.getAsLong();
    }
}
