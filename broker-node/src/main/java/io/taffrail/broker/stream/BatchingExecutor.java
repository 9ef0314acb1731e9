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
import java.util.concurrent.atomic.AtomicInteger;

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

    /** Reads for each other task while both wait. They take about as long as one append. */
    private static final int READS_PER_TASK = 4;

    private record Read(Runnable task) implements Runnable {
        @Override
        public void run() {
            task.run();
        }
    }

    private final Executor threads;
    private final ScheduledExecutorService timer;
    private final Clock clock;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> reads = new ConcurrentLinkedQueue<>();
    private final AtomicInteger taken = new AtomicInteger();
    private final Set<HandOvers> running = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean watched = new AtomicBoolean();

    public BatchingExecutor(Executor threads, ScheduledExecutorService timer, Clock clock) {
        this.threads = threads;
        this.timer = timer;
        this.clock = clock;
    }

    /**
     * Returns an executor for reads. In a {@code BatchingExecutor}, they have a queue of their own,
     * which takes turns with the other. A stream has only a few reads at a time, so behind hundreds
     * of appends its reader would fall further and further behind.
     */
    static Executor forReads(Executor appenders) {
        return task -> appenders.execute(new Read(task));
    }

    @Override
    public void execute(Runnable task) {
        (task instanceof Read ? reads : waiting).add(task);
        HandOvers.submit(this::start);
    }

    /** Starts a batch for each task, because the task before it may hang. Most find no work. */
    private void start() {
        if (!waiting.isEmpty() || !reads.isEmpty()) {
            threads.execute(this::runBatch);
        }
    }

    private Runnable poll() {
        boolean readsFirst = taken.incrementAndGet() % (READS_PER_TASK + 1) != 0;
        Runnable next = (readsFirst ? reads : waiting).poll();
        return next != null ? next : (readsFirst ? waiting : reads).poll();
    }

    private void runBatch() {
        Runnable first = poll();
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
                next = clock.nanoTime() - endNanos < 0 ? poll() : null) {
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
