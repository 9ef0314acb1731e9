// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.benchmark.Samples;
import java.util.List;
import java.util.Optional;

/** Confidence interval of a median. It assumes independent samples, but no distribution. */
record Interval(double low, double high) {
    /** Chance on each side that the true median is outside, for a confidence of 90 %. */
    private static final double TAIL = 0.05;

    /** Returns the interval of the sign test, or empty for fewer than five samples. */
    static Optional<Interval> ofMedian(Samples samples) {
        List<Double> sorted = samples.values().stream().sorted().toList();
        int count = sorted.size();
        int rank = 0;
        double logChance = -count * Math.log(2); // that exactly rank samples are below the median
        for (double tail = Math.exp(logChance); tail <= TAIL; tail += Math.exp(logChance)) {
            logChance += Math.log((count - rank) / (rank + 1.0));
            rank++;
        }
        return rank == 0
                ? Optional.empty()
                : Optional.of(new Interval(sorted.get(rank - 1), sorted.get(count - rank)));
    }
}
