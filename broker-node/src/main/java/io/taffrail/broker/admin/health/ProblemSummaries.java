// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Words the summary of a health problem so that it stays short, however much is affected. */
final class ProblemSummaries {
    private static final int NAMED = 3;

    private ProblemSummaries() {}

    /** Returns the names of the first items, such as "a, b, c, ...". */
    static <T> String firstNames(List<T> items, Function<T, String> name) {
        return items.stream()
                .limit(NAMED)
                .map(name)
                .collect(Collectors.joining(", ", "", items.size() > NAMED ? ", ..." : ""));
    }

    /** Returns a text such as "2 partitions may have lost acknowledged records (a-0, a-1)". */
    static <T> String ofPartitions(List<T> partitions, String state, Function<T, String> name) {
        int count = partitions.size();
        return "%d partition%s %s (%s)"
                .formatted(count, count == 1 ? "" : "s", state, firstNames(partitions, name));
    }
}
