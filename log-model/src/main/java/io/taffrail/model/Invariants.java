// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;

/** Checks of invariants, which are also active in production. */
public final class Invariants {
    private Invariants() {}

    /**
     * Throws an exception if {@code holds} is false.
     *
     * @throws BrokenInvariantException with the formatted message
     */
    @FormatMethod
    public static void check(boolean holds, @FormatString String message, Object... args) {
        if (!holds) {
            throw new BrokenInvariantException(String.format(message, args));
        }
    }

    /** Does the same without boxing two numbers, for checks of each append. */
    @FormatMethod
    public static void check(boolean holds, @FormatString String message, long first, long second) {
        if (!holds) {
            throw new BrokenInvariantException(String.format(message, first, second));
        }
    }
}
