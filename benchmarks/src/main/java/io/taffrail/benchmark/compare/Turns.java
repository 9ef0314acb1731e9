// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Order and number of the rounds of one row. */
final class Turns {
    /** Share of the machine by which a resting side may exceed its quietest rest so far. */
    private static final double DISTURBING_PERCENT = 4;

    interface Round {
        Map<Figure, Double> run(int side) throws IOException;
    }

    private Turns() {}

    /**
     * Lets the sides take turns as A B B A, so that a drift of the machine favours neither. Repeats
     * a disturbed round once. Returns the rounds of each side.
     */
    static List<List<Map<Figure, Double>>> take(
            int sides, int leastPairs, Duration time, LongSupplier nanos, Round round)
            throws IOException {
        List<List<Map<Figure, Double>>> rounds = new ArrayList<>();
        IntStream.range(0, sides).forEach(side -> rounds.add(new ArrayList<>()));
        long endNanos = nanos.getAsLong() + time.toNanos();
        for (int pair = 0; pair < leastPairs || nanos.getAsLong() - endNanos < 0; pair++) {
            for (int turn = 0; turn < sides; turn++) {
                int side = (pair + turn) % sides;
                Map<Figure, Double> figures = round.run(side);
                if (isDisturbed(figures, rounds.get(side))) {
                    figures = round.run(side);
                }
                rounds.get(side).add(figures);
            }
        }
        return rounds;
    }

    private static boolean isDisturbed(
            Map<Figure, Double> round, List<Map<Figure, Double>> earlier) {
        return resting(round)
                > DISTURBING_PERCENT + earlier.stream().mapToDouble(Turns::resting).min().orElse(0);
    }

    private static double resting(Map<Figure, Double> round) {
        return round.getOrDefault(Figure.RESTING_PERCENT, 0.0);
    }
}
