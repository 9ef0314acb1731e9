// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Text form of a queue's rate limit, such as {@code 100/s} or {@code 5/m}. */
public final class QueueRate {
    private static final String UNLIMITED = "unlimited";
    private static final Pattern FORM =
            Pattern.compile("([0-9]{1,9}(?:\\.[0-9]{1,6})?)/(s|m|min|h|d)");
    private static final String UNITS = "smhd";
    private static final List<Integer> SECONDS = List.of(1, 60, 3_600, 86_400);

    private QueueRate() {}

    /**
     * Returns tasks a second, or infinity for no limit.
     *
     * @throws IllegalArgumentException if the text is no rate above 0
     */
    public static double parse(String text) {
        if (text.equals(UNLIMITED)) {
            return Double.POSITIVE_INFINITY;
        }
        Matcher parts = FORM.matcher(text);
        if (!parts.matches() || Double.parseDouble(parts.group(1)) == 0) {
            throw new IllegalArgumentException(
                    "expected a rate above 0 such as 100/s, 5/m, 20/h or 1000/d, or 'unlimited'. To stop all deliveries, pause the queue");
        }
        return Double.parseDouble(parts.group(1))
                / SECONDS.get(UNITS.indexOf(parts.group(2).charAt(0)));
    }

    /** Returns the rate in the smallest unit in which it is a whole number. */
    public static String text(double perSecond) {
        if (perSecond == 0) {
            return UNLIMITED;
        }
        for (int unit = 0; unit < SECONDS.size(); unit++) {
            BigDecimal count = rounded(perSecond * SECONDS.get(unit));
            if (count.scale() <= 0) {
                return count.toPlainString() + "/" + UNITS.charAt(unit);
            }
        }
        return rounded(perSecond).toPlainString() + "/s";
    }

    private static BigDecimal rounded(double number) {
        return new BigDecimal(number, new MathContext(9)).stripTrailingZeros();
    }
}
