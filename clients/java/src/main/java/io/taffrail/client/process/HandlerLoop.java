// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import com.google.common.base.Throwables;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.group.ProcessorInput;
import io.taffrail.model.LogError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Runs a processor on the application's thread. It reads the records that the {@code
 * HandlerSchedule} has room for, starts the handler calls (tasks) that the schedule chooses, and
 * commits the offsets of finished records.
 *
 * @param <T> type of the tasks
 */
final class HandlerLoop<T extends HandlerSchedule.Task> {
    /** Time after which a busy loop commits, and looks at the assignment and other partitions. */
    private static final long TURN_NANOS = Duration.ofMillis(10).toNanos();

    /** Longest wait, after which a commit that has failed is repeated. */
    private static final long IDLE_NANOS = Duration.ofSeconds(1).toNanos();

    private final ProcessorInput input;
    private final HandlerSchedule<T> schedule;
    private final ProcessorPartitions ownership;
    private final HandlerThreads<T> workers;
    private final ProcessorCounters counters;
    private final AtomicBoolean stopped;
    private final BiConsumer<T, HandlerOutcome> onOutcome = this::apply;
    private final long startNanos = System.nanoTime();
    private Throwable failure; // null if there is none

    HandlerLoop(
            ProcessorInput input,
            HandlerSchedule<T> schedule,
            ProcessorPartitions ownership,
            HandlerThreads<T> workers,
            ProcessorCounters counters,
            AtomicBoolean stopped) {
        this.input = input;
        this.schedule = schedule;
        this.ownership = ownership;
        this.workers = workers;
        this.counters = counters;
        this.stopped = stopped;
    }

    private long now() {
        return System.nanoTime() - startNanos;
    }

    /** Runs until a stop or a failure, and then until the running handlers have ended. */
    void run() throws InterruptedException {
        try {
            while (!stopped.get()) {
                boolean isIdle = !work();
                commit();
                if (!stopped.get()) {
                    ownership.releaseIdle();
                    ownership.startDue(this::now);
                    read(isIdle ? idleNanos() : 0);
                }
            }
        } catch (Exception | Error e) {
            fail(e);
        }
        awaitHandlers();
        try {
            ownership.end();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        if (failure != null) {
            counters.lastError = failure.toString();
            Throwables.throwIfInstanceOf(failure, InterruptedException.class);
            Throwables.throwIfUnchecked(failure);
            throw new CompletionException(failure);
        }
    }

    /** Begins tasks for one turn. Returns whether more could begin at once. */
    private boolean work() throws InterruptedException {
        long now = now();
        long end = now + TURN_NANOS;
        boolean mayProcess = input.mayProcess();
        for (; now < end; now = now()) {
            workers.collect(0, onOutcome);
            T task = mayProcess && !stopped.get() ? schedule.next(now) : null;
            if (task != null) {
                workers.begin(task, onOutcome);
            } else if (!workers.areAllBusy() || !workers.collect(end - now, onOutcome)) {
                return false;
            }
        }
        return true;
    }

    private void apply(T task, HandlerOutcome outcome) {
        if (outcome instanceof HandlerOutcome.Again again) {
            schedule.repeat(task, again, now());
            counters.retrying = schedule.retrying();
        } else if (outcome instanceof HandlerOutcome.Fatal fatal) {
            fail(fatal.why());
        } else {
            schedule.finish(task);
            if (workers.runOnCaller()) {
                task.records().forEach(input::finishedInOrder);
            }
        }
    }

    private void fail(Throwable why) {
        stopped.set(true);
        if (failure == null) {
            failure = why;
        } else if (!failure.equals(why)) {
            failure.addSuppressed(why);
        }
        if (why instanceof InterruptedException) {
            workers.shutDown();
        }
    }

    private void commit() {
        input.processed(schedule.takeProgress());
        counters.retrying = schedule.retrying();
        input.commitSoon();
        warnOfRepeats();
    }

    private void warnOfRepeats() {
        Map<PartitionRef, Integer> repeats = schedule.takeRepeats();
        if (!repeats.isEmpty()) {
            HealthLog.LOG.warn(
                    "group {}: gives up partitions in which an earlier record is unfinished,"
                            + " so finished records will be delivered again: {}",
                    input.groupId(),
                    repeats.entrySet().stream()
                            .map(each -> each.getValue() + " of " + each.getKey())
                            .collect(Collectors.joining(", ")));
        }
    }

    private long idleNanos() {
        long due =
                Math.min(
                        ownership.due(),
                        input.mayProcess() ? schedule.due() : HandlerSchedule.NEVER);
        return Math.min(IDLE_NANOS, due - now());
    }

    /** Gives the schedule the fetched records that it wants. Waits only for the first ones. */
    private void read(long waitNanos) throws InterruptedException {
        ownership
                .active()
                .forEach(partition -> input.setWanted(partition, schedule.wants(partition)));
        for (var records = take(waitNanos); !records.isEmpty(); records = take(0)) {
            PartitionRef partition = records.get(0).partitionRef();
            schedule.add(records, now());
            input.setWanted(partition, schedule.wants(partition));
        }
    }

    private List<ConsumerRecord> take(long waitNanos) throws InterruptedException {
        try {
            return stopped.get() ? List.of() : input.take(waitNanos);
        } catch (TaffrailException e) {
            if ((schedule.retrying() > 0 || !workers.areIdle()) && Thread.interrupted()) {
                throw new InterruptedException("interrupted while records were unfinished");
            }
            if (e.is(LogError.BAD_CREDENTIALS) && e.retriable()) {
                return List.of(); // the token may still be renewed
            }
            throw e;
        } finally {
            ownership.follow();
        }
    }

    private void awaitHandlers() {
        input.processed(schedule.takeProgress());
        while (!workers.areIdle()) {
            try {
                workers.collect(IDLE_NANOS, onOutcome);
            } catch (InterruptedException e) {
                fail(e);
            }
            input.processed(schedule.takeProgress());
        }
        workers.shutDown();
        counters.retrying = 0;
        ownership.active().forEach(schedule::drop);
        input.processed(schedule.takeProgress());
        warnOfRepeats();
    }
}
