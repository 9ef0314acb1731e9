// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.testseed.BuildSlice;
import java.util.stream.LongStream;

/**
 * Seeds of the long forms of the simulations. They are fixed in the suite "seeds", and fresh in the
 * soak, which changes the {@link BuildSlice}. Thread-safe.
 */
public final class LongRun {
    private LongRun() {}

    /** Returns the usual number of seeds, multiplied by {@code -Dsimulation.times}. */
    static long count(int usual) {
        return usual * Long.getLong("simulation.times", 1);
    }

    /** Returns the seeds of this slice, or only {@code -Dsimulation.seed}. */
    public static LongStream seeds(int usual) {
        Long only = Long.getLong("simulation.seed");
        long first = BuildSlice.firstSeed();
        return only != null ? LongStream.of(only) : LongStream.range(first, first + count(usual));
    }
}
