// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.time.DateTimeException;
import java.time.OffsetDateTime;

/**
 * Parser for times as users type them: seconds or milliseconds since 1970, or ISO 8601 with a time
 * zone.
 */
public final class PointInTime {
    /**
     * Smallest number of seconds that is accepted: March 1973. Read as milliseconds, it would be 2
     * January 1970.
     */
    private static final long LEAST_SECONDS = 100_000_000L;

    /**
     * Smallest number that counts as milliseconds: March 1973. Read as seconds, it would be the
     * year 5138.
     */
    private static final long LEAST_MILLIS = 100_000_000_000L;

    /**
     * First number of milliseconds that is rejected: the year 2286. Larger numbers are microseconds
     * or have a digit too many.
     */
    private static final long TOO_LARGE_MILLIS = 10_000_000_000_000L;

    private PointInTime() {}

    /** Returns whether milliseconds since 1970 look like seconds, or like microseconds or less. */
    public static boolean suggestsAnotherUnit(long millis) {
        return (millis >= LEAST_SECONDS && millis < LEAST_MILLIS) || millis >= TOO_LARGE_MILLIS;
    }

    /**
     * Returns the milliseconds since 1970. The size of a number decides its unit, because {@code
     * date +%s} prints seconds. Read as milliseconds, these would all be in January 1970.
     *
     * @throws IllegalArgumentException if the text is not a time, or is a number in another unit
     */
    public static long parseMillis(String text) {
        if (text.matches("[0-9]{1,20}")) {
            return millisOf(text);
        }
        try {
            return OffsetDateTime.parse(text).toInstant().toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw refused(text, "is not a time", e);
        }
    }

    private static long millisOf(String text) {
        long number = text.length() > 18 ? Long.MAX_VALUE : Long.parseLong(text);
        if (number == 0) {
            return 0;
        }
        if (number < LEAST_SECONDS) {
            throw refused(text, "is too small for a current time", null);
        }
        long millis = number < LEAST_MILLIS ? number * 1000 : number;
        if (millis >= TOO_LARGE_MILLIS) {
            throw refused(text, "is too large for a current time", null);
        }
        return millis;
    }

    private static IllegalArgumentException refused(String text, String why, Exception cause) {
        return new IllegalArgumentException(
                "'"
                        + text
                        + "' "
                        + why
                        + ": use seconds or milliseconds since 1970, or a form such as"
                        + " 2026-01-31T12:00:00Z or 2026-01-31T12:00:00+01:00",
                cause);
    }
}
