// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Producer that sends numbered values to the partitions of a topic in turn until it is closed, and
 * notes the result of each.
 */
public final class NumberedLoad implements AutoCloseable {
    /** Several batches for each partition, so that many are in flight when a broker dies. */
    private static final int MOST_UNANSWERED = 300;

    private final Producer producer;
    private final String topic;
    private final int partitions;
    private final String name;
    private final History history;
    private final Supplier<Duration> interval;
    private final AtomicIntegerArray lastAcknowledged;
    private final Semaphore permits = new Semaphore(MOST_UNANSWERED);
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final Thread thread = new Thread(this::run, "load");
    private volatile int next;
    private volatile boolean stopping;

    /**
     * Starts sending as fast as the cluster answers.
     *
     * @param name differs from those of other loads of the same history
     */
    public NumberedLoad(
            TaffrailClient client, String topic, int partitions, String name, History history) {
        this(client.newProducer(), topic, partitions, name, history, () -> Duration.ZERO);
    }

    /**
     * Starts sending.
     *
     * @param producer closed with this load
     * @param name differs from those of other loads of the same history
     * @param interval shortest time between two values
     */
    public NumberedLoad(
            Producer producer,
            String topic,
            int partitions,
            String name,
            History history,
            Supplier<Duration> interval) {
        this.producer = producer;
        this.topic = topic;
        this.partitions = partitions;
        this.name = name;
        this.history = history;
        this.interval = interval;
        this.lastAcknowledged = new AtomicIntegerArray(partitions);
        for (int partition = 0; partition < partitions; partition++) {
            lastAcknowledged.set(partition, -1);
        }
        thread.start();
    }

    private void run() {
        for (int number = 0; !stopping; number++) {
            permits.acquireUninterruptibly();
            send(number);
            next = number + 1;
            LockSupport.parkNanos(interval.get().toNanos());
        }
    }

    private void send(int number) {
        int partition = number % partitions;
        String value = name + "-" + number + ".".repeat(number % 150);
        history.sent(partition, name, value);
        ProducerRecord record = ProducerRecord.of(topic, value).withPartition(partition);
        try {
            CompletableFuture<?> _ =
                    producer.send(record)
                            .whenComplete((stored, thrown) -> note(number, value, stored, thrown));
        } catch (TaffrailException refused) {
            note(number, value, null, refused);
        }
    }

    private void note(int number, String value, RecordMetadata stored, Throwable thrown) {
        int partition = number % partitions;
        if (thrown == null) {
            OptionalLong offset = stored.offset();
            history.acknowledged(partition, value, offset);
            lastAcknowledged.accumulateAndGet(partition, number, Math::max);
        } else {
            failures.add(thrown);
        }
        permits.release();
    }

    /** Returns how many values it has sent so far. */
    public int sentCount() {
        return next;
    }

    /**
     * Returns whether each partition acknowledged a value that was sent after the first {@code
     * sentCount}.
     */
    public boolean wentOnAfter(int sentCount) {
        for (int partition = 0; partition < partitions; partition++) {
            if (lastAcknowledged.get(partition) < sentCount) {
                return false;
            }
        }
        return true;
    }

    /** Returns the errors of failed values, which may or may not be stored. */
    public List<Throwable> failures() {
        return failures;
    }

    /** Stops sending and waits until each value is answered. */
    @Override
    public void close() {
        stopping = true;
        Deadline.join(thread);
        producer.flush(); // failures go into the history, so close need not report them
        producer.close();
    }
}
