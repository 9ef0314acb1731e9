// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

/** Counts in messages. Numbers have no separators, because scripts read them. */
public final class Plural {
    private Plural() {}

    /** Returns a number with a noun, such as "1 batch" or "2 batches". */
    public static String of(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : noun.endsWith("ch") ? "es" : "s");
    }
}
