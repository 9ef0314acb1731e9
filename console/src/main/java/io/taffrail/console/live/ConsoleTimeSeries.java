// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalDouble;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * Keeps the values of one metric over the last 15 minutes, for the web console's charts and trends.
 * Not thread-safe.
 */
final class ConsoleTimeSeries {
    private static final long SPAN_MS = Duration.ofMinutes(15).toMillis();

    /** Pause after which a chart shows a gap. */
    private static final long GAP_MS = Duration.ofSeconds(45).toMillis();

    record Point(long timeMs, long value) {}

    private final Deque<Point> points = new ArrayDeque<>();
    private final long spacingMs;

    /** Creates a series that drops values which follow each other sooner than {@code spacing}. */
    ConsoleTimeSeries(Duration spacing) {
        this.spacingMs = spacing.toMillis();
    }

    void add(long timeMs, long value) {
        if (!points.isEmpty() && timeMs < points.getLast().timeMs()) {
            points.clear(); // the clock was set back
        }
        if (points.isEmpty() || timeMs - points.getLast().timeMs() >= spacingMs) {
            points.add(new Point(timeMs, value));
            points.removeIf(point -> timeMs - point.timeMs() > SPAN_MS);
        }
    }

    /** Returns the change per second over about the last {@code span}, if there are two values. */
    OptionalDouble slope(Duration span) {
        if (points.size() < 2) {
            return OptionalDouble.empty();
        }
        Point last = points.getLast();
        Point first = points.getFirst();
        for (Point point : points) {
            first = last.timeMs() - point.timeMs() >= span.toMillis() ? point : first;
        }
        return OptionalDouble.of(
                (last.value() - first.value()) * 1e3 / (last.timeMs() - first.timeMs()));
    }

    /**
     * Returns series with the same times as JSON for uPlot: the times in seconds, then each one's
     * values.
     */
    static String json(ConsoleTimeSeries... all) {
        StringJoiner columns = new StringJoiner(",", "[", "]").add(all[0].column(true));
        Stream.of(all).forEach(series -> columns.add(series.column(false)));
        return columns.toString();
    }

    private String column(boolean times) {
        StringJoiner column = new StringJoiner(",", "[", "]");
        long beforeMs = Long.MAX_VALUE;
        for (Point point : points) {
            if (point.timeMs() - beforeMs > GAP_MS) {
                column.add(times ? Long.toString(beforeMs / 1_000 + 1) : "null");
            }
            column.add(Long.toString(times ? point.timeMs() / 1_000 : point.value()));
            beforeMs = point.timeMs();
        }
        return column.toString();
    }
}
