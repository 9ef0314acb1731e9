// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.util.Random;

/**
 * Number that decides which slice of a long test runs in this build. It is the time in seconds at
 * which the test JVM started, so each build tests something else. It is printed; {@code
 * -Dtest.slice=N} runs slice N again.
 */
public final class BuildSlice {
    private static final long NUMBER = choose();

    private BuildSlice() {}

    private static long choose() {
        Long repeated = Long.getLong("test.slice");
        long number = repeated == null ? System.currentTimeMillis() / 1000 : repeated;
        System.err.println("long tests run slice " + number + "; repeat it with -D" + of(number));
        return number;
    }

    private static String of(long number) {
        return "test.slice=" + number;
    }

    /** Returns which of {@code count} equal slices runs: 0 to {@code count - 1}. */
    public static int of(int count) {
        return Math.floorMod(NUMBER, count);
    }

    /** Returns random numbers, the same ones each time that this slice runs. */
    public static Random random() {
        return new Random(NUMBER);
    }

    /** Returns the argument that repeats this build's slices, for messages of failing tests. */
    public static String argument() {
        return "-D" + of(NUMBER);
    }
}
