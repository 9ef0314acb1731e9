// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.testsupport.EnvironmentFailure;
import java.util.function.BooleanSupplier;

/** Waits for other threads, with a deadline that is long enough for a loaded machine. */
final class Conditions {
    private static final long DEADLINE_MS = 60_000;

    private Conditions() {}

    static void await(String what, BooleanSupplier condition) {
        long deadline = System.nanoTime() + DEADLINE_MS * 1_000_000;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new EnvironmentFailure("waited in vain for: " + what);
            }
            Thread.onSpinWait();
            try {
                Thread.sleep(2);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
