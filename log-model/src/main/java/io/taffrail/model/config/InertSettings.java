// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Recognises and validates the Kafka topic settings that Taffrail only stores, so that Kafka's
 * tools read back what they have set. Their names begin with {@link #PREFIX}. Only {@link
 * #minDirtyRatio} has an effect.
 */
public final class InertSettings {
    public static final String PREFIX = "kafka.";
    public static final int MAX_VALUE_CHARS = 64;

    /** Limit of the names and values of one topic, which every node keeps in memory. */
    private static final int MAX_CHARS = 2_048;

    public static final String MIN_DIRTY_RATIO = PREFIX + "min.cleanable.dirty.ratio";
    private static final double DEFAULT_DIRTY_RATIO = 0.5;

    private InertSettings() {}

    /** Returns the share of a compacted log that must be new for a pass to be due. */
    public static double minDirtyRatio(Map<String, String> own) {
        return Optional.ofNullable(own.get(MIN_DIRTY_RATIO))
                .flatMap(InertSettings::ratio)
                .orElse(DEFAULT_DIRTY_RATIO);
    }

    /**
     * Returns why a value could not take effect. Brokers ask this and not controllers, which must
     * decide as earlier versions do.
     */
    public static Optional<String> problemWith(String name, String value) {
        return name.equals(MIN_DIRTY_RATIO) && ratio(value).isEmpty()
                ? Optional.of(name + " must be a number from 0 to 1")
                : Optional.empty();
    }

    private static Optional<Double> ratio(String text) {
        try {
            return Optional.of(Double.parseDouble(text)).filter(value -> value >= 0 && value <= 1);
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    public static boolean isInert(String name) {
        return name.matches("kafka\\.[a-z0-9.]{1,60}");
    }

    /** Returns the mistakes among the inert settings of a topic. */
    public static List<String> problemsWith(Map<String, String> own, TopicDefaults defaults) {
        List<String> problems = new ArrayList<>();
        int chars = 0;
        for (String name : own.keySet().stream().filter(InertSettings::isInert).toList()) {
            String value = own.get(name);
            chars += name.length() + value.length();
            if (value.length() > MAX_VALUE_CHARS || !value.matches("[ -~]*")) {
                problems.add(
                        name + " must have at most " + MAX_VALUE_CHARS + " characters of ASCII");
            } else if (name.startsWith(PREFIX + "flush.")
                    && !value.equals(Long.toString(Long.MAX_VALUE))
                    && defaults.effective(own, TopicSetting.FLUSH).equals("os")) {
                problems.add(name + " promises an fsync: remove it, or set flush=commit");
            }
        }
        if (chars > MAX_CHARS) {
            problems.add(
                    "the settings that begin with "
                            + PREFIX
                            + " have more than "
                            + MAX_CHARS
                            + " characters");
        }
        return problems;
    }
}
