// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Option {@code --throttle} of commands that move replicas. */
public final class ThrottleOption {
    @Option(
            names = "--throttle",
            paramLabel = "BYTES",
            converter = Rate.class,
            description =
                    "Limit the bytes per second that each broker receives for reassignments, such"
                            + " as 50M. k, M and G are 10^3, 10^6 and 10^9. 0 removes the limit. It"
                            + " applies to all reassignments in progress. Default: unchanged.")
    private Long bytesPerSecond;

    /** Returns the limit, or empty if it must stay unchanged. */
    public OptionalLong bytesPerSecond() {
        return bytesPerSecond == null ? OptionalLong.empty() : OptionalLong.of(bytesPerSecond);
    }

    /** Converter for bytes per second. */
    public static final class Rate implements ITypeConverter<Long> {
        private static final Pattern FORM = Pattern.compile("([0-9]{1,9})([kMG]?)");

        @Override
        public Long convert(String text) {
            Matcher matcher = FORM.matcher(text);
            if (!matcher.matches()) {
                throw new TypeConversionException(
                        "'" + text + "' is not a number of bytes such as 50M");
            }
            long unit =
                    switch (matcher.group(2)) {
                        case "k" -> 1_000L;
                        case "M" -> 1_000_000L;
                        case "G" -> 1_000_000_000L;
                        default -> 1L;
                    };
            return Long.parseLong(matcher.group(1)) * unit;
        }
    }
}
