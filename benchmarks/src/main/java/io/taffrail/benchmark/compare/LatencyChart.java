// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Chart of the wait from end to end against the rate, and the data file from which it is drawn. */
final class LatencyChart {
    private static final int LEFT = 70;
    private static final int RIGHT = 730;
    private static final int TOP = 60;
    private static final int BOTTOM = 340;
    private static final int RATE_STEP = 25;

    /** Share of the offered rate below which a side has not kept up. */
    private static final double KEPT_UP = 0.9;

    private static final List<String> COLOURS = List.of("#0b6e99", "#c2570c");

    private record Point(String side, double offered, double rate, double p50, double p99) {
        static Point parse(String line) {
            String[] cells = line.split(",", -1);
            double[] numbers = Stream.of(cells).skip(1).mapToDouble(Double::parseDouble).toArray();
            return new Point(cells[0], numbers[0], numbers[1], numbers[2], numbers[3]);
        }
    }

    private final List<Point> points;
    private final double mostRate;
    private final double decades;

    /** Reads the result of {@link #data}. Leaves out the rates that a side did not reach. */
    LatencyChart(String data) {
        points =
                data.lines()
                        .skip(1)
                        .map(Point::parse)
                        .filter(point -> point.rate >= KEPT_UP * point.offered)
                        .sorted(Comparator.comparingDouble(Point::offered))
                        .toList();
        mostRate = RATE_STEP * Math.ceil(most(Point::offered) / RATE_STEP);
        decades = Math.ceil(Math.log10(most(Point::p99)));
    }

    private double most(ToDoubleFunction<Point> value) {
        return points.stream().mapToDouble(value).reduce(10, Math::max);
    }

    /** Returns the medians of the rows of the sweep as CSV. */
    static String data(List<Row> sweep) {
        StringBuilder data = new StringBuilder("side,offered MB/s,reached MB/s,p50 ms,p99 ms\n");
        for (Row row : sweep) {
            for (int side = 0; side < row.sides().size(); side++) {
                data.append(row.sides().get(side))
                        .append(',')
                        .append(row.name().substring(Workloads.SWEEP.length()));
                for (Figure figure :
                        List.of(Figure.MB_PER_S, Figure.END_TO_END_P50, Figure.END_TO_END_P99)) {
                    data.append(',')
                            .append(Row.number(row.samples(side, figure).orElseThrow().median()));
                }
                data.append('\n');
            }
        }
        return data.toString();
    }

    String svg() {
        List<String> parts = new ArrayList<>();
        parts.add(
                "<svg xmlns='http://www.w3.org/2000/svg' width='760' height='390' font-family='sans-serif' font-size='13'>");
        parts.add("<rect width='760' height='390' fill='white'/>");
        parts.add(
                text(
                        LEFT,
                        20,
                        "start",
                        "Wait from send to read: default clients, 100 partitions, one node"));
        parts.add(
                text(
                        (LEFT + RIGHT) / 2,
                        BOTTOM + 40,
                        "middle",
                        "MB/s, written and read. A line ends at the last rate that was reached."));
        for (long ms = 1; y((double) ms) >= TOP; ms *= 10) {
            long y = y((double) ms);
            parts.add("<path d='M%s %sH%s' stroke='#ddd'/>".formatted(LEFT, y, RIGHT));
            parts.add(text(LEFT - 8, y + 4, "end", ms < 1_000 ? ms + " ms" : ms / 1_000 + " s"));
        }
        for (int rate = 0; rate <= mostRate; rate += RATE_STEP) {
            parts.add(text(x(rate), BOTTOM + 18, "middle", "" + rate));
        }
        List<String> sides = points.stream().map(Point::side).distinct().toList();
        for (int i = 0; i < sides.size(); i++) {
            String side = sides.get(i);
            String solid = "stroke='%s' stroke-width='2' fill='none'".formatted(COLOURS.get(i));
            String dashed = solid + " stroke-dasharray='5 4'";
            parts.add(curve(side, Point::p50, solid, COLOURS.get(i)));
            parts.add(curve(side, Point::p99, dashed, COLOURS.get(i)));
            parts.add(legend(2 * i, solid, side + ", median"));
            parts.add(legend(2 * i + 1, dashed, side + ", p99"));
        }
        return String.join("\n", parts) + "\n</svg>\n";
    }

    private String curve(String side, ToDoubleFunction<Point> ms, String style, String colour) {
        List<String> corners = new ArrayList<>();
        StringBuilder dots = new StringBuilder();
        for (Point point : points) {
            if (point.side.equals(side)) {
                int x = x(point.offered);
                long y = y(ms.applyAsDouble(point));
                corners.add(x + "," + y);
                dots.append("<circle cx='%s' cy='%s' r='3' fill='%s'/>".formatted(x, y, colour));
            }
        }
        return "<polyline points='%s' %s/>%s".formatted(String.join(" ", corners), style, dots);
    }

    private static String legend(int column, String style, String label) {
        int x = LEFT + column * (RIGHT - LEFT) / 4;
        return "<path d='M%s 40h24' %s/>".formatted(x, style) + text(x + 30, 44, "start", label);
    }

    private static String text(int x, long y, String anchor, String text) {
        return "<text x='%s' y='%s' text-anchor='%s'>%s</text>".formatted(x, y, anchor, text);
    }

    private int x(double rate) {
        return (int) Math.round(LEFT + (RIGHT - LEFT) * rate / mostRate);
    }

    private long y(double ms) {
        return Math.round(BOTTOM - (BOTTOM - TOP) * Math.log10(Math.max(1, ms)) / decades);
    }
}
