// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.taffrail.benchmark.compare.Results.Row;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;

/**
 * Results as a table, as JSON and as a chart.
 *
 * @param setup machine, versions and settings, a line for each
 */
record Report(Product peer, List<String> setup, List<Row> rows) {
    private static final int ROW_HEIGHT = 30;
    private static final int LEFT = 260;
    private static final int WIDEST_BAR = 440;
    private static final String TAFFRAIL_COLOUR = "#0b6e99";
    private static final String PEER_COLOUR = "#8c8c8c";

    String table() {
        StringBuilder table = new StringBuilder();
        setup.forEach(line -> table.append("- ").append(line).append('\n'));
        table.append(
                "\n| workload | figure | Taffrail | "
                        + peer.title
                        + " | ratio | least to most |\n| --- | --- | --: | --: | --: | --- |\n");
        for (Row row : rows) {
            table.append(
                    "| %s | %s | %s | %s | %s | %s to %s |%n"
                            .formatted(
                                    row.workload().title,
                                    row.figure().unit,
                                    number(row.taffrail().median()),
                                    number(row.peer().median()),
                                    number(row.ratio().median()),
                                    number(row.ratio().least()),
                                    number(row.ratio().most())));
        }
        return table.toString();
    }

    private static String number(double value) {
        return Double.isFinite(value)
                ? new BigDecimal(value, new MathContext(3)).toPlainString()
                : "-";
    }

    String json() throws IOException {
        ObjectNode root = new ObjectMapper().createObjectNode().putPOJO("setup", setup);
        var figures = root.putArray("figures");
        for (Row row : rows) {
            figures.addObject()
                    .put("workload", row.workload().name())
                    .put("figure", row.figure().name())
                    .put("unit", row.figure().unit)
                    .putPOJO("taffrail", row.taffrail().values())
                    .putPOJO(peer.name().toLowerCase(Locale.ROOT), row.peer().values())
                    .putPOJO("ratios", row.ratio().values());
        }
        return new ObjectMapper().writerWithDefaultPrettyPrinter().writeValueAsString(root);
    }

    /** Returns the throughputs as bars in SVG. */
    String chart() {
        List<Row> shown =
                rows.stream()
                        .filter(
                                row ->
                                        row.figure() == Figure.MB_PER_S
                                                && row.workload() != Workload.CATCH_UP)
                        .toList();
        double most =
                shown.stream()
                        .mapToDouble(row -> Math.max(row.taffrail().median(), row.peer().median()))
                        .max()
                        .orElse(1);
        StringBuilder svg =
                new StringBuilder(
                        """
            <svg xmlns="http://www.w3.org/2000/svg" width="760" height="%s" font-family="sans-serif" font-size="12">
            <rect width="100%%" height="100%%" fill="white"/>
            <text x="%s" y="20" font-weight="bold">MB/s of <tspan fill="%s">Taffrail</tspan> and of <tspan fill="%s">%s</tspan></text>
            """
                                .formatted(
                                        (shown.size() + 1) * ROW_HEIGHT + 10,
                                        LEFT,
                                        TAFFRAIL_COLOUR,
                                        PEER_COLOUR,
                                        peer == Product.KAFKA
                                                ? "Kafka, always without fsync"
                                                : peer.title));
        int top = ROW_HEIGHT + 4;
        for (Row row : shown) {
            svg.append(
                    "<text x='%s' y='%s' text-anchor='end'>%s</text>%n"
                            .formatted(LEFT - 8, top + 16, row.workload().title));
            svg.append(bar(top, row.taffrail().median(), most, TAFFRAIL_COLOUR));
            svg.append(bar(top + 12, row.peer().median(), most, PEER_COLOUR));
            top += ROW_HEIGHT;
        }
        return svg.append("</svg>\n").toString();
    }

    private static String bar(int top, double value, double most, String colour) {
        long width = Math.round(WIDEST_BAR * value / most);
        return "<rect x='%s' y='%s' width='%s' height='11' fill='%s'/><text x='%s' y='%s'>%s</text>%n"
                .formatted(LEFT, top, width, colour, LEFT + width + 4, top + 10, number(value));
    }
}
