// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.benchmark.Samples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;

/** Repetition of a measurement until its figure has stopped improving. */
final class Rounds {
    private static final double GAIN = 1.05;
    private static final int MEASURED = 3;

    /** Time after which no more rounds begin. One round of Kafka may wait for a timeout of 45 s. */
    private static final Duration AT_MOST = Duration.ofSeconds(40);

    /** Shortest time without a gain, because short rounds can all fall into one compilation. */
    private static final Duration AT_LEAST = Duration.ofSeconds(3);

    private Rounds() {}

    /**
     * Runs rounds until three in a row, and three seconds, gain less than 5 % over the best round
     * before them. Returns the medians of the last three.
     */
    static Map<Figure, Double> steady(Figure decisive, Callable<Map<Figure, Double>> round)
            throws Exception {
        return steady(decisive, round, System::nanoTime);
    }

    static Map<Figure, Double> steady(
            Figure decisive, Callable<Map<Figure, Double>> round, LongSupplier nanos)
            throws Exception {
        long endNanos = nanos.getAsLong() + AT_MOST.toNanos();
        List<Map<Figure, Double>> rounds = new ArrayList<>();
        double best = 0;
        int withoutGain = 0;
        long gainNanos = nanos.getAsLong();
        while ((withoutGain < MEASURED || nanos.getAsLong() - gainNanos < AT_LEAST.toNanos())
                && nanos.getAsLong() < endNanos) {
            Map<Figure, Double> figures = round.call();
            rounds.add(figures);
            double score = decisive.score(figures.get(decisive));
            withoutGain = score > best * GAIN ? 0 : withoutGain + 1;
            if (withoutGain == 0) {
                best = score;
                gainNanos = nanos.getAsLong();
            }
        }
        return medians(rounds.subList(Math.max(0, rounds.size() - MEASURED), rounds.size()));
    }

    static Map<Figure, Double> medians(List<Map<Figure, Double>> rounds) {
        Map<Figure, Double> medians = new EnumMap<>(Figure.class);
        for (Figure figure : rounds.get(0).keySet()) {
            medians.put(
                    figure,
                    new Samples(rounds.stream().map(round -> round.get(figure)).toList()).median());
        }
        return medians;
    }
}
