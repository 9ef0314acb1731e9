// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.TopicDescription;
import io.taffrail.console.records.PartitionOffsetRange;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.PlainText;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/** Formats numbers, sizes, times, names and links for the templates of the web console. */
public final class ConsoleFormat {
    public static final String UNKNOWN = "–";

    private static final List<String> BYTES = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");
    private static final List<Map.Entry<String, Duration>> UNITS =
            List.of(
                    Map.entry("d", Duration.ofDays(1)),
                    Map.entry("h", Duration.ofHours(1)),
                    Map.entry("min", Duration.ofMinutes(1)),
                    Map.entry("s", Duration.ofSeconds(1)));
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    private ConsoleFormat() {}

    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    public static String count(OptionalLong number) {
        return number.isPresent() ? count(number.getAsLong()) : UNKNOWN;
    }

    /** Returns a count, or "up to 7" if that is only an upper bound. */
    public static String count(OptionalLong number, boolean isExact) {
        return isExact || number.orElse(0) == 0 ? count(number) : "up to " + count(number);
    }

    /** Returns a number with a noun, such as "1 topic" or "2 topics". */
    public static String count(long number, String noun) {
        return count(number) + " " + noun + (number == 1 ? "" : "s");
    }

    public static String rate(double perSecond) {
        return perSecond > 0 && perSecond < 10
                ? String.format(Locale.ROOT, "%.1f", perSecond)
                : count(Math.round(perSecond));
    }

    public static String bytes(double bytes) {
        int unit = 0;
        double number = bytes;
        for (; number >= 999.5; unit++) {
            number /= 1_000;
        }
        return String.format(
                Locale.ROOT,
                unit > 0 && number < 99.95 ? "%.1f %s" : "%.0f %s",
                number,
                BYTES.get(unit));
    }

    /** Returns the time since an instant, in whole seconds. */
    public static String age(Instant since) {
        return duration(
                Duration.ofSeconds(
                        Math.max(0, Duration.between(since, Instant.now()).toSeconds())));
    }

    public static String byteRate(double perSecond) {
        return bytes(perSecond) + "/s";
    }

    public static String duration(Duration time) {
        if (time.toSeconds() < 1) {
            return time.isZero() ? "0 s" : time.toMillis() + " ms";
        }
        if (time.toMinutes() < 2) {
            return time.toSeconds() + " s";
        }
        return time.toHours() < 2
                ? time.toMinutes() + " min"
                : time.toDays() < 2 ? time.toHours() + " h" : time.toDays() + " d";
    }

    /** Returns a setting in the largest unit that keeps it whole. */
    public static String exactly(Duration time) {
        for (Map.Entry<String, Duration> unit : UNITS) {
            if (time.isPositive() && time.toMillis() % unit.getValue().toMillis() == 0) {
                return time.dividedBy(unit.getValue()) + " " + unit.getKey();
            }
        }
        return time.toMillis() + " ms";
    }

    /** Returns a time in UTC. */
    public static String time(Instant time) {
        return TIME.format(time);
    }

    public static String time(long epochMs) {
        return time(Instant.ofEpochMilli(epochMs))
                + String.format(Locale.ROOT, ".%03d", Math.floorMod(epochMs, 1_000));
    }

    /** Returns the value of a setting in a larger unit, such as "(7 d)", or an empty text. */
    public static String inUnits(String setting, String value) {
        if (!value.matches("[0-9]{4,18}")) {
            return "";
        }
        long number = Long.parseLong(value);
        if (setting.endsWith(".ms")) {
            return number % 1_000 == 0 ? "(" + exactly(Duration.ofMillis(number)) + ")" : "";
        }
        return setting.endsWith(".bytes") ? "(" + bytes((double) number) + ")" : "";
    }

    public static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** Returns a name that a client has chosen, with its control characters made visible. */
    public static String name(String text) {
        return PlainText.line(text);
    }

    /**
     * Returns the documentation of a setting without its Markdown. Its links start in
     * docs/reference.
     */
    public static String prose(String documentation) {
        return documentation.replace("`", "").replaceAll("\\[([^]]+)]\\(\\.\\./", "$1 (docs/");
    }

    public static String sentence(String text) {
        if (text.isEmpty()) {
            return text;
        }
        return name(
                Character.toUpperCase(text.charAt(0))
                        + text.substring(1)
                        + (text.endsWith(".") ? "" : "."));
    }

    /** Returns a sentence about offsets that wait for transactions. There must be some. */
    public static String held(List<PartitionOffsetRange> held) {
        return "Partition %d has an open transaction at offset %s%s. Later records cannot be read until it ends."
                .formatted(
                        held.get(0).partition().partition(),
                        count(held.get(0).from()),
                        held.size() == 1
                                ? ""
                                : ", as in " + count(held.size() - 1L, "other partition"));
    }

    /** Returns how many records a topic has at most. */
    public static String records(TopicDescription topic) {
        return topic.partitions().stream().anyMatch(partition -> partition.offsets().isEmpty())
                ? "an unknown number of records"
                : "up to "
                        + count(
                                topic.partitions().stream()
                                        .flatMap(partition -> partition.offsets().stream())
                                        .mapToLong(offsets ->
                                                offsets.logEndOffset() - offsets.logStartOffset())
                                        .sum(),
                                "record");
    }

    /** Returns a path with a query, whose names and values follow as pairs. */
    public static String link(String path, Object... pairs) {
        HttpParameters query = new HttpParameters(Map.of());
        for (int i = 0; i < pairs.length; i += 2) {
            query = query.with((String) pairs[i], pairs[i + 1]);
        }
        return query.at(path);
    }
}
