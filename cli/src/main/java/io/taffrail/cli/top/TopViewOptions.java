// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Holds what the user of {@code taffrail top} has chosen by options and keys: the rows to show,
 * their order, and whether the view is paused.
 *
 * @param byTopic whether to show topics instead of partitions
 * @param filter text that the names of the shown topics contain
 * @param typing whether the user is typing the filter
 * @param paused whether the view stays as it is
 * @param ended whether the user wants to quit
 */
record TopViewOptions(
        Sort sort, boolean byTopic, String filter, boolean typing, boolean paused, boolean ended) {
    private static final char ESCAPE = 27;
    private static final char BACKSPACE = 8;
    private static final char DELETE = 127;

    /** Orders of the lower table. Rows that are equal stay ordered by name. */
    enum Sort {
        /** The most serious condition first. */
        PROBLEMS,
        RATE,
        LAG,
        SIZE,
        NAME;

        Sort next() {
            return switch (this) {
                case PROBLEMS -> RATE;
                case RATE -> LAG;
                case LAG -> SIZE;
                case SIZE -> NAME;
                case NAME -> PROBLEMS;
            };
        }

        /** Sorts rows that are ordered by name. */
        void sort(List<TopRow> rows) {
            switch (this) {
                case PROBLEMS ->
                        rows.sort(
                                Comparator.comparing(TopRow::condition)
                                        .thenComparingInt(TopRow::outOfSync)
                                        .thenComparingLong(row -> row.lagRecords().orElse(-1))
                                        .reversed());
                case RATE -> rows.sort(descending(row -> row.recordsPerSecond().orElse(-1)));
                case LAG -> rows.sort(descending(row -> row.lagRecords().orElse(-1)));
                case SIZE -> rows.sort(descending(row -> row.logBytes().orElse(-1)));
                case NAME -> {}
            }
        }

        private static Comparator<TopRow> descending(ToDoubleFunction<TopRow> column) {
            return Comparator.comparingDouble(column).reversed();
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Names of the orders, for completion and help. */
        static final class Names implements Iterable<String> {
            @Override
            public Iterator<String> iterator() {
                return Stream.of(values()).map(Sort::toString).iterator();
            }
        }
    }

    static TopViewOptions of(Sort sort, boolean byTopic, String filter) {
        return new TopViewOptions(sort, byTopic, filter, false, false, false);
    }

    /** Returns the rows to show, in their order. */
    List<TopRow> rows(List<TopRow.Partition> partitions) {
        List<TopRow> rows = new ArrayList<>();
        if (byTopic) {
            Map<String, List<TopRow.Partition>> topics = new LinkedHashMap<>();
            partitions.forEach(
                    row -> topics.computeIfAbsent(row.topic(), t -> new ArrayList<>()).add(row));
            topics.forEach((topic, all) -> rows.add(new TopRow.Topic(topic, all)));
        } else {
            rows.addAll(partitions);
        }
        rows.removeIf(row -> !row.topic().contains(filter));
        sort.sort(rows);
        return rows;
    }

    /**
     * Returns the choice after the user pressed keys.
     *
     * @param keys characters that the terminal sent together. Keys such as arrows send several that
     *     begin with Escape; they have no meaning here.
     */
    TopViewOptions press(String keys) {
        if (keys.length() > 1 && keys.charAt(0) == ESCAPE) {
            return this;
        }
        TopViewOptions choice = this;
        for (int n = 0; n < keys.length(); n++) {
            char key = keys.charAt(n);
            choice = choice.typing ? choice.type(key) : choice.press(key);
        }
        return choice;
    }

    TopViewOptions quit() {
        return new TopViewOptions(sort, byTopic, filter, typing, paused, true);
    }

    private TopViewOptions press(char key) {
        return switch (key) {
            case 'q', 'Q' -> quit();
            case 's' -> new TopViewOptions(sort.next(), byTopic, filter, typing, paused, ended);
            case 't' -> new TopViewOptions(sort, !byTopic, filter, typing, paused, ended);
            case 'p', ' ' -> new TopViewOptions(sort, byTopic, filter, typing, !paused, ended);
            case '/', 'f' -> new TopViewOptions(sort, byTopic, filter, true, paused, ended);
            case ESCAPE -> withFilter("", false);
            default -> this;
        };
    }

    private TopViewOptions type(char key) {
        return switch (key) {
            case '\r', '\n' -> withFilter(filter, false);
            case ESCAPE -> withFilter("", false);
            case BACKSPACE, DELETE ->
                    withFilter(filter.substring(0, Math.max(0, filter.length() - 1)), true);
            default -> key > ' ' && key < DELETE ? withFilter(filter + key, true) : this;
        };
    }

    private TopViewOptions withFilter(String text, boolean stillTyping) {
        return new TopViewOptions(sort, byTopic, text, stillTyping, paused, ended);
    }
}
