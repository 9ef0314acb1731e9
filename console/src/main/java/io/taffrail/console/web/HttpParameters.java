// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * Reads the parameters of a query string or a form in the web console. One that is missing counts
 * as empty. A wrong one throws a {@link ConsoleRequestException}.
 */
public record HttpParameters(Map<String, String> values) {
    public String raw(String name) {
        return values.getOrDefault(name, "");
    }

    /** Returns a value without the spaces around it. */
    public String text(String name) {
        return raw(name).strip();
    }

    public boolean has(String name) {
        return !text(name).isEmpty();
    }

    /** Returns a value unchanged. It must not be empty. */
    public String required(String name) {
        if (raw(name).isEmpty()) {
            throw ConsoleRequestException.invalid("The " + name + " is missing.");
        }
        return raw(name);
    }

    /** Returns a number from 0. It may have commas, as the pages print it. */
    public long number(String name) {
        if (!text(name).matches("[0-9]{1,18}|[0-9]{1,3}(,[0-9]{3}){1,5}")) {
            throw ConsoleRequestException.invalid(
                    "Expected a whole number from 0 for '%s', found '%s'."
                            .formatted(name, text(name)));
        }
        return Long.parseLong(text(name).replace(",", ""));
    }

    public OptionalInt optionalInt(String name) {
        if (!has(name)) {
            return OptionalInt.empty();
        }
        if (number(name) > Integer.MAX_VALUE) {
            throw ConsoleRequestException.invalid(
                    "The number for '%s' is too large.".formatted(name));
        }
        return OptionalInt.of((int) number(name));
    }

    public int requiredInt(String name) {
        return optionalInt(name)
                .orElseThrow(() ->
                        ConsoleRequestException.invalid(
                                "The number for '%s' is missing.".formatted(name)));
    }

    /** Returns a time in UTC, in milliseconds since 1970. */
    public long timeMs(String name) {
        try {
            return LocalDateTime.parse(text(name)).toInstant(ZoneOffset.UTC).toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw ConsoleRequestException.invalid(
                    "Expected a time in UTC such as 2026-01-31T12:00:00, found '%s'."
                            .formatted(text(name)));
        }
    }

    /** Returns one of some words. The first is the default. */
    public String choice(String name, String... words) {
        if (has(name) && !List.of(words).contains(text(name))) {
            throw ConsoleRequestException.invalid(
                    "Expected one of %s for '%s', found '%s'."
                            .formatted(String.join(", ", words), name, text(name)));
        }
        return has(name) ? text(name) : words[0];
    }

    /** Returns a copy with another value. An empty one removes the parameter. */
    public HttpParameters with(String name, Object value) {
        Map<String, String> changed = new LinkedHashMap<>(values);
        changed.put(name, value.toString());
        return new HttpParameters(changed);
    }

    /**
     * Returns a link to a path with these parameters as its query, relative to {@link
     * ConsoleExchange#base}.
     */
    public String at(String path) {
        String query =
                values.entrySet().stream()
                        .filter(each -> !each.getValue().isEmpty())
                        .map(each ->
                                URLEncoder.encode(each.getKey(), UTF_8)
                                        + "="
                                        + URLEncoder.encode(each.getValue(), UTF_8))
                        .collect(Collectors.joining("&"));
        return query.isEmpty() ? "." + path : "." + path + "?" + query;
    }
}
