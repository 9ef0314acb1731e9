// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.stream;

import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Executor for short tasks that may hang on a disk, such as appends. A thread runs the tasks that
 * wait as one batch, whose {@link HandOvers} it does together. If a task of the batch hangs, the
 * timer does those of the tasks before it, and other threads run the tasks behind it. Thread-safe.
 */
public final class BatchingExecutor implements Executor {
    /** Time after which no more tasks join a batch. */
    private static final Duration BATCH = Duration.ofMillis(1);

    /** Longest time that a task which hangs keeps back the hand-overs of others. */
    private static final Duration PATIENCE = Duration.ofMillis(20);

    private final Executor threads;
    private final ScheduledExecutorService timer;
    private final Clock clock;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final Set<HandOvers> running = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean watched = new AtomicBoolean();

    public BatchingExecutor(Executor threads, ScheduledExecutorService timer, Clock clock) {
        this.threads = threads;
        this.timer = timer;
        this.clock = clock;
    }

    @Override
    public void execute(Runnable task) {
        waiting.add(task);
        HandOvers.submit(this::start);
    }

    /** Starts a batch for each task, because the task before it may hang. Most find no work. */
    private void start() {
        if (!waiting.isEmpty()) {
            threads.execute(this::runBatch);
        }
    }

    private void runBatch() {
        Runnable first = waiting.poll();
        if (first == null) {
            return;
        }
        HandOvers handOvers = new HandOvers();
        running.add(handOvers);
        try {
            watch();
            handOvers.collectDuring(() -> runFrom(first));
        } finally {
            running.remove(handOvers);
        }
    }

    private void runFrom(Runnable first) {
        long endNanos = clock.nanoTime() + BATCH.toNanos();
        for (Runnable next = first;
                next != null;
                next = clock.nanoTime() - endNanos < 0 ? waiting.poll() : null) {
            next.run();
        }
    }

    private void watch() {
        if (watched.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(this::look, PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException e) {
                // The node stops.
            }
        }
    }

    private void look() {
        watched.set(false);
        running.forEach(HandOvers::release);
        if (!running.isEmpty()) {
            watch();
        }
    }
}
