// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.testsupport.EnvironmentFailure;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Methods that wait for other threads. */
public final class Eventually {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private Eventually() {}

    public static void until(String what, BooleanSupplier holds) throws InterruptedException {
        long end = System.nanoTime() + DEADLINE.toNanos();
        while (!holds.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                throw new EnvironmentFailure("not within " + DEADLINE + ": " + what);
            }
            Thread.sleep(2);
        }
    }
}
