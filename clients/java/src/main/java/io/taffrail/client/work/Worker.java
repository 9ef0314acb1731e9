// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.work;

import com.google.common.base.Throwables;
import io.taffrail.api.HeaderTranslator;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.SettleRequest;
import io.taffrail.api.v1.WorkResponse;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.Task;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.LogLimit;
import io.taffrail.client.connection.Waits;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Worker of a queue, for one call of {@link #run}. Thread-safe. Its monitor guards the tasks, and
 * no other lock is taken with it.
 */
public final class Worker implements TaskStream.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    private final String queue;
    private final Task.Handler handler;
    private final int concurrency;
    private final Connection connection;
    private final TaskStream stream;
    private final Settler settler;
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final LogLimit failureLog = new LogLimit();
    private final Deque<io.taffrail.api.v1.Task> waiting = new ArrayDeque<>();
    private String resume = "";
    private int running;
    private boolean isStopAsked;
    private boolean stopping; // only after the request, so that run waits for its answer
    private Optional<Throwable> failure = Optional.empty();

    public Worker(Connection connection, String queue, Task.Handler handler, int concurrency) {
        this.queue = queue;
        this.handler = handler;
        this.concurrency = concurrency;
        this.connection = connection;
        this.stream = new TaskStream(connection, queue, concurrency, this);
        this.settler = new Settler(connection, queue, this::onFailure);
    }

    /**
     * Does tasks until {@link #stop}, an interrupt or a final error. Then waits for the running
     * ones, and reports their outcomes.
     */
    public void run() throws InterruptedException {
        threads.add(Thread.currentThread());
        try {
            stream.start();
            if (concurrency == 1) {
                serve();
            } else {
                startThreads();
            }
            awaitHandlers();
            Waits.await(connection.track(settler.finish().copy()));
        } finally {
            stream.close();
            ended.complete(null);
        }
        throwFailure();
    }

    private void startThreads() {
        for (int i = 0; i < concurrency; i++) {
            Thread thread = new Thread(this::serve, "taffrail-handler");
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    /**
     * Waits until the worker has stopped. The first interrupt stops it, and another one is passed
     * to the handlers.
     */
    private void awaitHandlers() {
        while (true) {
            try {
                awaitIdle();
                return;
            } catch (InterruptedException e) {
                if (isStopping()) {
                    threads.stream()
                            .filter(thread -> !thread.equals(Thread.currentThread()))
                            .forEach(Thread::interrupt);
                }
                fail(e);
            }
        }
    }

    private synchronized void awaitIdle() throws InterruptedException {
        while (!stopping || running > 0) {
            wait();
        }
    }

    private synchronized boolean isStopping() {
        return stopping;
    }

    private synchronized void throwFailure() throws InterruptedException {
        if (failure.isPresent()) {
            Throwables.throwIfInstanceOf(failure.get(), InterruptedException.class);
            Throwables.throwIfUnchecked(failure.get());
        }
    }

    // Handlers

    private void serve() {
        try {
            for (var task = next(); task.isPresent(); task = next()) {
                try {
                    settler.add(attempt(task.get()));
                } finally {
                    onFinished();
                }
            }
        } catch (InterruptedException e) {
            fail(e);
        }
    }

    private synchronized Optional<io.taffrail.api.v1.Task> next() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        while (!stopping && waiting.isEmpty()) {
            wait();
        }
        running += stopping ? 0 : 1;
        return stopping ? Optional.empty() : Optional.of(waiting.remove());
    }

    private synchronized void onFinished() {
        if (--running == 0 && stopping) {
            notifyAll();
        }
    }

    private SettleRequest attempt(io.taffrail.api.v1.Task task) {
        ConsumerRecord record = toModel(task);
        try {
            handler.handle(new Task(record, task.getAttempt()));
            return Outcomes.done(task.getId());
        } catch (InterruptedException e) {
            fail(e);
            return Outcomes.released(task.getId());
        } catch (Exception e) {
            if (Thread.currentThread().isInterrupted()) {
                return Outcomes.released(task.getId());
            } // the record is not at fault
            SettleRequest outcome = Outcomes.failed(task.getId(), e);
            if (!Outcomes.isPostponed(outcome)) {
                logFailure(record, task.getAttempt(), e);
            }
            return outcome;
        } catch (Throwable e) {
            // the attempt counts, so that this record cannot end all workers forever

            fail(e);
            return Outcomes.failed(task.getId(), e);
        }
    }

    private void logFailure(ConsumerRecord record, int attempt, Exception why) {
        long count = failureLog.add(1, System.nanoTime());
        if (count > 0) {
            LOG.warn(
                    "queue {}: attempt {} for {} failed, the last of {} failed attempts: {}",
                    queue,
                    attempt,
                    record,
                    count,
                    why.toString(),
                    why);
        }
    }

    private static ConsumerRecord toModel(io.taffrail.api.v1.Task task) {
        ConsumedRecord record = task.getRecord();
        return new ConsumerRecord(
                PartitionRef.of(task.getTopic(), task.getPartition()),
                record.getOffset(),
                record.getLeaderEpoch(),
                record.getTimestampMs(),
                record.getAppendTimeMs(),
                record.hasKey() ? record.getKey().toByteArray() : null,
                record.hasValue() ? record.getValue().toByteArray() : null,
                HeaderTranslator.toModel(record.getHeadersList()));
    }

    // The stream

    @Override
    public void onResponse(WorkResponse response) {
        synchronized (this) {
            resume = response.getResume();
            waiting.addAll(response.getTasksList());
            if (!waiting.isEmpty()) {
                notifyAll();
            }
        }
        boolean releasesAll = isStopping();
        release(task -> releasesAll || response.getLostList().contains(task.getId()));
    }

    @Override
    public void onBreak() {
        release(task -> true);
    }

    @Override
    public void onFailure(TaffrailException why) {
        fail(why);
    }

    /** Returns tasks that no handler has begun. */
    private void release(Predicate<io.taffrail.api.v1.Task> which) {
        List<io.taffrail.api.v1.Task> released;
        synchronized (this) {
            released = waiting.stream().filter(which).toList();
            waiting.removeIf(which);
        }
        released.forEach(task -> settler.add(Outcomes.released(task.getId())));
    }

    // The end

    private void fail(Throwable why) {
        synchronized (this) {
            failure = failure.or(() -> Optional.of(why));
        }
        stop();
    }

    /** Lets no further task begin. Does not wait. */
    public void stop() {
        String last;
        synchronized (this) {
            if (isStopAsked) {
                return;
            }
            isStopAsked = true;
            last = resume;
        }
        if (!last.isEmpty()) {
            settler.add(SettleRequest.newBuilder().setStop(last).build());
        }
        synchronized (this) {
            stopping = true;
            notifyAll();
        }
        release(task -> true);
    }

    /** Returns whether the calling thread runs this worker or one of its handlers. */
    public boolean isCurrent() {
        return threads.contains(Thread.currentThread());
    }

    /** Completes when {@link #run} has reported all outcomes. */
    public CompletableFuture<Void> ended() {
        return ended;
    }
}
