// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.time.Duration;

/**
 * Checks that the durations and numbers in a client's settings are in their allowed ranges. Each
 * check throws an {@link IllegalArgumentException}.
 */
final class SettingRanges {
    /** Longest time accepted. It fits into a {@code long} of nanoseconds. */
    static final Duration LONGEST = Duration.ofDays(36_500);

    private SettingRanges() {}

    static void check(String name, Duration value) {
        if (value.isZero()) {
            throw new IllegalArgumentException(name + " is zero: allowed is more than 0");
        }
        checkNotNegative(name, value);
    }

    static void checkNotNegative(String name, Duration value) {
        if (value.isNegative() || value.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    name + " is " + value + ": allowed is 0 to " + LONGEST.toDays() + " days");
        }
    }

    static void check(String name, int value, int least, int most) {
        if (value < least || value > most) {
            throw new IllegalArgumentException(
                    name + " is " + value + ": allowed is " + least + " to " + most);
        }
    }
}
