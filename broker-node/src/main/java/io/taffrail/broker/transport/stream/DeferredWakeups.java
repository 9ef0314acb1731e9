// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Collects the wake-ups of other threads that one thread causes during a piece of work, and does
 * them at its end. Waking at once would be slower: a thread that is woken for the first of many
 * small tasks sleeps again before the second, so each task would cost a wake-up, a message and a
 * write to a socket. Thread-safe.
 */
public final class DeferredWakeups {
    private static final ThreadLocal<DeferredWakeups> CURRENT = new ThreadLocal<>();

    private List<Runnable> collected = new ArrayList<>(0); // guarded by this

    /** Runs work and then its hand-overs. The work must not block after it has submitted one. */
    public static void together(Runnable work) {
        if (CURRENT.get() == null) {
            new DeferredWakeups().collectDuring(work);
        } else {
            work.run();
        }
    }

    /**
     * Returns an executor that passes each task to {@code threads} as a hand-over. So work that
     * runs {@link #together} must not wait for such a task.
     */
    public static Executor to(Executor threads) {
        return task -> submit(() -> threads.execute(task));
    }

    /**
     * Runs a hand-over at the end of this thread's work, or at once if it collects none.
     * Repetitions of the same object may run only once.
     */
    static void submit(Runnable handOver) {
        DeferredWakeups current = CURRENT.get();
        if (current == null) {
            handOver.run();
        } else {
            current.add(handOver);
        }
    }

    private synchronized void add(Runnable handOver) {
        if (collected.isEmpty() || !collected.get(collected.size() - 1).equals(handOver)) {
            collected.add(handOver);
        }
    }

    void collectDuring(Runnable work) {
        CURRENT.set(this);
        try {
            work.run();
        } finally {
            CURRENT.set(null);
            release();
        }
    }

    /** Runs the hand-overs that were collected so far. From any thread. */
    void release() {
        takeAll().forEach(DeferredWakeups::run);
    }

    /** Runs a hand-over whose failure no caller can handle. */
    static void run(Runnable handOver) {
        try {
            handOver.run();
        } catch (RejectedExecutionException e) {
            // The node stops, and the calls that wait for this task end with it.
        } catch (RuntimeException | Error e) {
            // For example, no thread could be started. The owner of the task believes that it
            // runs, so this ends the node, like a task that fails.
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
        }
    }

    private synchronized List<Runnable> takeAll() {
        if (collected.isEmpty()) {
            return List.of();
        }
        List<Runnable> all = collected;
        collected = new ArrayList<>(0);
        return all;
    }
}
