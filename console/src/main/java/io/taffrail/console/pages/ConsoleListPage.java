// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.console.web.HttpParameters;
import java.util.List;
import java.util.Locale;

/**
 * Holds the part of a long list that one page of the web console shows.
 *
 * @param number from 1
 * @param first index of the first item in the whole list
 */
public record ConsoleListPage<T>(List<T> items, int number, int first, int total) {
    static <T> ConsoleListPage<T> of(List<T> all, HttpParameters query, int size) {
        int last = Math.max(1, (all.size() + size - 1) / size);
        int number = Math.max(1, Math.min(last, query.optionalInt("page").orElse(1)));
        int first = (number - 1) * size;
        return new ConsoleListPage<>(
                all.subList(first, Math.min(all.size(), first + size)), number, first, all.size());
    }

    /** Returns whether a name contains the text of the search field, in any case. */
    static boolean matches(HttpParameters query, String name) {
        return name.toLowerCase(Locale.ROOT).contains(query.text("q").toLowerCase(Locale.ROOT));
    }

    public boolean hasNext() {
        return first + items.size() < total;
    }
}
