// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.model.config.Quantity;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Holds picocli's converters for options with sizes, rates and durations, which {@link Quantity}
 * parses.
 */
public final class QuantityConverters {
    private QuantityConverters() {}

    /** Converter for a size. */
    public static final class Bytes implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(Quantity.BYTES, text);
        }
    }

    /** Converter for a size below 2 GiB. */
    public static final class IntBytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return parseInt(Quantity.BYTES, text);
        }
    }

    /** Converter for bytes per second. */
    public static final class ByteRate implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            long rate = parse(Quantity.BYTES_PER_SECOND, text);
            if (rate < 0) {
                throw wrong(text, "at least 0");
            }
            return rate;
        }
    }

    /** Converter for records or requests per second. */
    public static final class Rate implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            long rate = parse(Quantity.PER_SECOND, text);
            if (rate < 0) {
                throw wrong(text, "at least 0");
            }
            return rate;
        }
    }

    /** Converter for a duration in seconds. */
    public static final class Seconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return parseInt(Quantity.SECONDS, text);
        }
    }

    /** Converter for a duration in milliseconds. */
    public static final class Millis implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return parseInt(Quantity.MILLISECONDS, text);
        }
    }

    /** Converter for an age. It needs a unit, because a number alone could mean records. */
    public static final class Age implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            if (!Quantity.hasUnit(text)) {
                throw wrong(text, "an age such as 90m or 1d");
            }
            return Duration.ofMillis(parse(Quantity.MILLISECONDS, text));
        }
    }

    /**
     * Converts the values of a topic's settings to the units in their names.
     *
     * @throws IllegalArgumentException with the name of a setting whose value cannot be read
     */
    public static Map<String, String> plain(Map<String, String> settings) {
        Map<String, String> plain = new LinkedHashMap<>();
        settings.forEach((key, value) -> plain.put(key, plain(key, value)));
        return plain;
    }

    private static String plain(String key, String value) {
        try {
            return Quantity.plain(key, value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "%s is '%s', but must be %s".formatted(key, value, e.getMessage()), e);
        }
    }

    private static long parse(Quantity quantity, String text) {
        try {
            return quantity.parse(text);
        } catch (IllegalArgumentException e) {
            throw wrong(text, e.getMessage());
        }
    }

    private static int parseInt(Quantity quantity, String text) {
        long value = parse(quantity, text);
        if (value != (int) value) {
            throw wrong(
                    text,
                    "from 0 to "
                            + Integer.MAX_VALUE
                            + " "
                            + quantity.name().toLowerCase(Locale.ROOT));
        }
        return (int) value;
    }

    private static TypeConversionException wrong(String text, String allowed) {
        return new TypeConversionException("'" + text + "' must be " + allowed);
    }

    /** Converter for a number of seconds that must be at least 1. */
    public static final class Timeout implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            int seconds = new Seconds().convert(text);
            if (seconds < 1) {
                throw new TypeConversionException("must be at least 1 s");
            }
            return seconds;
        }
    }
}
