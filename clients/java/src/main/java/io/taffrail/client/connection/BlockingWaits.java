// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.client.TaffrailException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Waits for futures on behalf of the client's blocking methods, so that they all treat timeouts,
 * interrupts and failures alike.
 */
public final class BlockingWaits {
    /** About 146 years, so that sums with {@link System#nanoTime} can still be compared. */
    private static final long LONGEST_NANOS = Long.MAX_VALUE / 2;

    private BlockingWaits() {}

    /** Waits for a result despite interrupts. Throws a {@link TaffrailException} unwrapped. */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof TaffrailException refused) {
                throw refused;
            }
            throw e;
        }
    }

    /**
     * Waits for the acknowledgement of a record. An interrupt ends the wait, but not the record.
     */
    public static <T> T awaitStored(CompletableFuture<T> record) {
        try {
            return record.isDone() ? await(record) : record.get();
        } catch (ExecutionException e) {
            return await(record);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ClientErrors.cancelled(
                            "interrupted while waiting for the acknowledgement of a record", e)
                    .withMaybeStored();
        }
    }

    /** Returns any timeout in nanoseconds. A negative one means no waiting. */
    public static long nanos(Duration timeout) {
        return timeout.isNegative()
                ? 0
                : Math.min(TimeUnit.NANOSECONDS.convert(timeout), LONGEST_NANOS);
    }

    /**
     * Ends a poll on an interrupted thread, whose loop would otherwise spin. Keeps the interrupt.
     */
    public static void requireNotInterrupted() {
        if (Thread.currentThread().isInterrupted()) {
            throw ClientErrors.cancelled("cannot poll because the thread is interrupted", null);
        }
    }

    /**
     * Waits until a future is done, and returns whether it is. An earlier interrupt does not end
     * the wait, because it is the usual reason to close. A new one does. Keeps both.
     */
    public static boolean awaitDone(CompletableFuture<?> step, Duration timeout) {
        boolean interrupted = Thread.interrupted();
        try {
            step.get(nanos(timeout), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            interrupted = true;
        } catch (TimeoutException | ExecutionException e) { // the caller looks at the future
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return step.isDone();
    }

    /** Returns a function for the time that is left of a limit which begins now. */
    public static Supplier<Duration> countdown(Duration timeout) {
        long deadlineNanos = System.nanoTime() + nanos(timeout);
        return () -> Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    }
}
