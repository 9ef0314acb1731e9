// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Command that prints how the cost of each item changes when a node has ten times the items. */
public final class GrowthBenchmark {
    private static final double ALLOWED_RATIO = 2;
    private static final List<Series> SERIES =
            Stream.of(TopicRows.ALL, GroupRows.ALL, QueueRows.ALL, AccessRows.ALL, WriterRows.ALL)
                    .flatMap(List::stream)
                    .toList();

    private GrowthBenchmark() {}

    public static void main(String[] args) {
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
        List<String> named = List.of(args);
        List<String> known =
                Stream.concat(
                                SERIES.stream()
                                        .flatMap(series -> series.rows().stream())
                                        .map(Row::name),
                                Limits.ALL.keySet().stream())
                        .toList();
        if (!known.containsAll(named)) {
            System.out.println("Rows:\n  " + String.join("\n  ", known));
            System.exit(named.equals(List.of("--list")) ? 0 : 2);
        }
        boolean passed = true;
        for (Series series : SERIES) {
            List<Row> rows =
                    series.rows().stream()
                            .filter(row -> named.isEmpty() || named.contains(row.name()))
                            .toList();
            passed &= rows.isEmpty() || passes(series.items(), () -> compare(series, rows));
        }
        for (String name : named) {
            passed &= !Limits.ALL.containsKey(name) || passes(name, Limits.ALL.get(name));
        }
        System.exit(passed ? 0 : 1);
    }

    private static boolean passes(String name, Callable<Boolean> part) {
        long begin = System.nanoTime();
        try {
            return part.call();
        } catch (Exception e) {
            System.out.println(name + ": FAILED: " + e);
            e.printStackTrace();
            return false;
        } finally {
            System.out.printf("  (%.0f s)%n", (System.nanoTime() - begin) / 1e9);
        }
    }

    private static boolean compare(Series series, List<Row> rows) throws Exception {
        int size = series.size();
        System.out.printf(
                "%-34s %,10d %,10d %-6s %6s%n", series.items(), size, 10 * size, "", "ratio");
        try (Site site = series.start().call()) {
            series.fill().grow(site, 0, size);
            Map<Row, Double> costs = new HashMap<>();
            for (Row row : rows) {
                costs.put(row, row.cost().at(site, size));
            }
            series.fill().grow(site, size, 10 * size);
            boolean passed = true;
            for (Row row : rows) {
                double small = costs.get(row);
                double large = row.cost().at(site, 10 * size);
                // A figure that vanishes in the noise proves nothing.
                boolean allowed = large > 0 && large <= ALLOWED_RATIO * small;
                System.out.printf(
                        "  %-32s %,10.2f %,10.2f %-6s %6.2f%s%n",
                        row.name(),
                        small,
                        large,
                        row.unit(),
                        large / small,
                        allowed ? "" : "  FAILED");
                passed &= allowed;
            }
            return passed;
        }
    }
}
