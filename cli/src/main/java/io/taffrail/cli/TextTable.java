// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.model.PlainText;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Prints a table with headings, whose columns are as wide as their longest cell. Columns of numbers
 * are aligned to the right, others to the left. An empty cell is shown as a dash, so that every row
 * has a value in each column.
 */
public final class TextTable {
    private static final String GAP = "  ";
    private static final String NOTHING = "-";

    private final List<List<String>> rows = new ArrayList<>();
    private final boolean[] textual;
    private final boolean[] numeric;
    private Set<String> optional = Set.of();

    /** Creates a table without rows. */
    public TextTable(String... headings) {
        rows.add(List.of(headings));
        textual = new boolean[headings.length];
        numeric = new boolean[headings.length];
    }

    /** Leaves out each of these columns if no row has a value in it. Not for the first column. */
    public void omitIfEmpty(String... headings) {
        optional = Set.of(headings);
    }

    /** Adds a row with one cell per column. */
    public void row(Object... cells) {
        if (cells.length != textual.length) {
            throw new IllegalArgumentException(
                    cells.length + " cells in a table of " + textual.length + " columns");
        }
        for (int column = 0; column < cells.length; column++) {
            boolean number = cells[column] instanceof Number;
            numeric[column] |= number;
            textual[column] |= !number && !text(cells[column]).equals(NOTHING);
        }
        rows.add(Stream.of(cells).map(TextTable::text).toList());
    }

    private static String text(Object cell) {
        String text = PlainText.line(cell.toString());
        return text.isEmpty() ? NOTHING : text;
    }

    /** Returns a cell for a count, or "up to 7" if that is only an upper bound. */
    public static Object count(long count, boolean isExact) {
        return isExact || count == 0 ? count : "up to " + count;
    }

    /** Returns a cell for a duration with one unit, such as 90.0s, 15m, 7h or 3d. */
    public static String time(Duration time) {
        if (time.compareTo(Duration.ofMinutes(2)) < 0) {
            return "%d.%ds".formatted(time.toSeconds(), time.toMillisPart() / 100);
        }
        if (time.compareTo(Duration.ofHours(2)) < 0) {
            return time.toMinutes() + "m";
        }
        return time.compareTo(Duration.ofDays(2)) < 0 ? time.toHours() + "h" : time.toDays() + "d";
    }

    /** Writes the headings and all rows. */
    public void writeTo(OutputStream out) throws IOException {
        StringBuilder text = new StringBuilder();
        lines().forEach(line -> text.append(line).append('\n'));
        out.write(text.toString().getBytes(UTF_8));
    }

    /** Returns the headings and all rows as one line each. */
    public List<String> lines() {
        int[] widths = widths();
        return rows.stream().map(row -> line(row, widths)).toList();
    }

    private String line(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < widths.length; column++) {
            if (isOmitted(column)) {
                continue;
            }
            String cell = row.get(column);
            String padding = " ".repeat(widths[column] - cell.length());
            line.append(column == 0 ? "" : GAP)
                    .append(isOfNumbers(column) ? padding + cell : cell + padding);
        }
        return line.toString().stripTrailing();
    }

    private boolean isOmitted(int column) {
        return !numeric[column] && !textual[column] && optional.contains(rows.get(0).get(column));
    }

    private boolean isOfNumbers(int column) {
        return numeric[column] && !textual[column];
    }

    private int[] widths() {
        int[] widths = new int[textual.length];
        for (List<String> row : rows) {
            for (int column = 0; column < widths.length; column++) {
                widths[column] = Math.max(widths[column], row.get(column).length());
            }
        }
        return widths;
    }
}
