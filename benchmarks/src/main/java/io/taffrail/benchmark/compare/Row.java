// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.benchmark.Samples;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Results of one workload.
 *
 * @param sides titles of the one or two sides, this build first
 * @param rounds figures of each side's rounds. Those with the same index are a pair
 */
record Row(String name, String title, List<String> sides, List<List<Map<Figure, Double>>> rounds) {
    Optional<Samples> samples(int side, Figure figure) {
        List<Double> values =
                rounds.get(side).stream()
                        .filter(round -> round.containsKey(figure))
                        .map(round -> round.get(figure))
                        .toList();
        return values.isEmpty() ? Optional.empty() : Optional.of(new Samples(values));
    }

    /** Returns the ratio of each pair, or empty unless two sides have the figure. */
    Optional<Samples> ratios(Figure figure) {
        return sides.size() < 2
                ? Optional.empty()
                : samples(0, figure).flatMap(own -> samples(1, figure).map(own::ratioTo));
    }

    /** Returns the medians as a table in Markdown. */
    String table() {
        StringBuilder table = new StringBuilder("\n### %s: %s\n\n".formatted(name, title));
        table.append(
                "| figure | "
                        + String.join(" | ", sides)
                        + " | ratio | 90 % interval | rounds |\n");
        table.append("| --- |" + " --: |".repeat(sides.size() + 3) + "\n");
        for (Figure figure : Figure.values()) {
            samples(0, figure).ifPresent(own -> table.append(line(figure, own.values().size())));
        }
        return table.toString();
    }

    private String line(Figure figure, int count) {
        List<String> cells = new ArrayList<>(List.of(figure.unit));
        IntStream.range(0, sides.size()).forEach(side -> cells.add(median(samples(side, figure))));
        cells.add(median(ratios(figure)));
        cells.add(
                ratios(figure)
                        .flatMap(Interval::ofMedian)
                        .map(range -> number(range.low()) + " to " + number(range.high()))
                        .orElse("-"));
        cells.add("" + count);
        return "| " + String.join(" | ", cells) + " |\n";
    }

    private static String median(Optional<Samples> samples) {
        return samples.map(each -> number(each.median())).orElse("-");
    }

    static String number(double value) {
        return Double.isFinite(value)
                ? new BigDecimal(value, new MathContext(3)).toPlainString()
                : "-";
    }
}
