// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testseed;

import java.util.Random;

/**
 * Number that decides which slice of a long test runs in this build, and the seeds of all
 * properties. The parent POM sets it as {@code test.slice}, so every build of a commit runs the
 * same cases. {@code .ci/soak} passes random ones. Without it, as in an IDE, each test JVM chooses
 * one and prints it. Thread-safe.
 */
public final class BuildSlice {
    private static final long NUMBER = choose(System.getProperty("test.slice", ""));

    private BuildSlice() {}

    private static long choose(String configured) {
        if (!configured.isEmpty()) {
            return Long.parseLong(configured);
        }
        long number = new Random().nextInt(Integer.MAX_VALUE);
        System.err.println("tests run slice " + number + "; repeat it with -Dtest.slice=" + number);
        return number;
    }

    /** Returns which of {@code count} equal slices runs: 0 to {@code count - 1}. */
    public static int of(int count) {
        return Math.floorMod(NUMBER, count);
    }

    /** Returns random numbers, the same ones each time that this slice runs. */
    public static Random random() {
        return new Random(NUMBER);
    }

    /** Returns the first of a billion consecutive seeds that no other slice has. */
    public static long firstSeed() {
        return NUMBER * 1_000_000_000L;
    }

    /** Returns the argument that repeats this build's slices, for messages of failing tests. */
    public static String argument() {
        return "-Dtest.slice=" + NUMBER;
    }
}
