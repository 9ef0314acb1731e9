// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the single background thread of a producer, and runs tasks on it one at a time, in order.
 * This is "the producer's thread" of the other classes. The callbacks of records run on it too, so
 * they must not wait for the producer.
 */
final class ProducerExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerExecutor.class);

    private final ScheduledThreadPoolExecutor thread;
    private final Clock clock;
    private final Consumer<Throwable> onBug;
    private volatile Thread worker; // null before the first task

    /**
     * Creates the thread. It starts with the first task.
     *
     * @param onBug receives exceptions of tasks, which are always bugs
     */
    ProducerExecutor(Clock clock, Consumer<Throwable> onBug) {
        this.clock = clock;
        this.onBug = onBug;
        this.thread = new ScheduledThreadPoolExecutor(1, this::newThread);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    private Thread newThread(Runnable work) {
        Thread created = Thread.ofPlatform().daemon().name("taffrail-producer").unstarted(work);
        worker = created;
        return created;
    }

    /** Returns whether the caller runs on this thread, as the callbacks of records do. */
    boolean isCurrent() {
        return Thread.currentThread().equals(worker);
    }

    /** Refuses an action that waits for this thread if the caller runs on it. */
    void requireOtherThread(String action) {
        if (isCurrent()) {
            throw new IllegalStateException(
                    "cannot "
                            + action
                            + " in the callback of a record, because the producer's thread would"
                            + " wait for itself; use whenCompleteAsync");
        }
    }

    long nowNanos() {
        return clock.nanoTime();
    }

    /** Runs a task after all earlier ones. Returns false instead if the producer is closed. */
    boolean execute(Runnable task) {
        return later(Duration.ZERO, task);
    }

    /** Runs a task after a delay. Returns false instead if the producer is closed. */
    boolean later(Duration delay, Runnable task) {
        try {
            var _ = thread.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug("dropped a task because the producer is closed");
            return false;
        }
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) { // else the executor hides Errors and records hang
            LOG.error("the producer stops because of an unexpected error; create a new one", e);
            onBug.accept(e);
        }
    }

    /** Stops the thread after its present task. */
    void stop() {
        thread.shutdown();
    }
}
