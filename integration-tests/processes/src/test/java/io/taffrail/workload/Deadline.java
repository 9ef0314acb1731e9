// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import io.taffrail.testsupport.EnvironmentFailure;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Time limit for a condition. It is generous, because other tests run at the same time. */
public final class Deadline {
    private static final Duration USUAL = Duration.ofSeconds(90);

    /** Conditions often ask a cluster, whose answers take CPU time from what is awaited. */
    private static final long LONGEST_PAUSE_MS = 100;

    private Deadline() {}

    /** Waits until {@code condition} holds. A miss is an {@link EnvironmentFailure}. */
    public static void await(String what, Callable<Boolean> condition) throws Exception {
        await(what, USUAL, condition);
    }

    /** Waits until {@code condition} holds, for at most {@code most}. */
    public static void await(String what, Duration most, Callable<Boolean> condition)
            throws Exception {
        if (!isMet(most, condition)) {
            throw new EnvironmentFailure("not within " + most + ": " + what);
        }
    }

    /**
     * Waits for something that the product guarantees, such as that all acknowledged records
     * arrive. A miss is a finding, so CI does not repeat the test.
     */
    public static void require(String what, Callable<Boolean> condition) throws Exception {
        require(what, USUAL, condition);
    }

    /** Like {@link #require(String, Callable)}, for at most {@code most}. */
    public static void require(String what, Duration most, Callable<Boolean> condition)
            throws Exception {
        if (!isMet(most, condition)) {
            throw new AssertionError("not within " + most + ": " + what);
        }
    }

    /** Waits until {@code condition} holds, and returns whether it does. */
    public static boolean isMet(Callable<Boolean> condition) throws Exception {
        return isMet(USUAL, condition);
    }

    /**
     * Waits until {@code condition} holds, for at most {@code most}, and returns whether it does.
     */
    public static boolean isMet(Duration most, Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + most.toNanos();
        long pauseMs = 10;
        while (!condition.call()) {
            if (System.nanoTime() > end) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(pauseMs);
            pauseMs = Math.min(pauseMs + 10, LONGEST_PAUSE_MS);
        }
        return true;
    }

    /** Waits for a thread to end. */
    public static void join(Thread thread) {
        try {
            thread.join(USUAL.toMillis() * 2);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
        if (thread.isAlive()) {
            throw new AssertionError("thread " + thread.getName() + " does not end");
        }
    }
}
