// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.client.connection.Waits;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Member of a consumer group that passes each record to a handler. A record that always fails does
 * not stop its partition: see {@link RetrySettings}.
 *
 * <pre>{@code
 * RetrySettings retry = RetrySettings.defaults().withDeadLetterTopic("orders.dead");
 * client.newProcessor("billing", List.of("orders"), retry).run(order -> process(order));
 * }</pre>
 *
 * <p>A record is committed after its handler has returned, or after its dead letter is stored. One
 * thread calls {@link #run}, once. Any thread may call {@link #stop}.
 */
public final class Processor {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    private static final Duration POLL = Duration.ofMinutes(1);

    /** Code of the application that processes one record. */
    @FunctionalInterface
    public interface Handler {
        void handle(ConsumerRecord record) throws Exception;
    }

    private final String groupId;
    private final GroupConsumer consumer;
    private final Producer producer;
    private final RetrySettings retry;
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** Last finished record of each partition since the last poll. */
    private final Map<PartitionRef, ConsumerRecord> done = new HashMap<>();

    Processor(String groupId, GroupConsumer consumer, Producer producer, RetrySettings retry) {
        this.groupId = groupId;
        this.consumer = consumer;
        this.producer = producer;
        this.retry = retry;
    }

    /**
     * Processes records until {@link #stop}. Then commits those that are done, and leaves the
     * group.
     *
     * @throws TaffrailException as {@link GroupConsumer#poll} does, if the dead-letter topic does
     *     not exist, or if a dead letter cannot be stored. The next owner of the partition begins
     *     with the failed record.
     * @throws InterruptedException if the handler throws it, or the thread is interrupted between
     *     two attempts
     */
    public void run(Handler handler) throws InterruptedException {
        try (consumer;
                producer) {
            retry.deadLetterTopic().ifPresent(producer::partitionCount);
            try {
                while (!isStopped()) {
                    done.clear(); // the poll commits them
                    process(consumer.poll(POLL), handler);
                }
            } finally {
                commitDone();
            }
        }
    }

    /** Ends {@link #run} after the current attempt. */
    public void stop() {
        stopped.countDown();
        consumer.wakeup();
    }

    private boolean isStopped() {
        return stopped.getCount() == 0;
    }

    /** Returns when all records are done, or the processor is stopped. */
    private void process(List<ConsumerRecord> records, Handler handler)
            throws InterruptedException {
        for (ConsumerRecord record : records) {
            if (isStopped() || !handle(record, handler)) {
                return;
            }
            done.put(record.partitionRef(), record);
        }
    }

    /** Returns whether the record is done. */
    private boolean handle(ConsumerRecord record, Handler handler) throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                handler.handle(record);
                return true;
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                if (attempt == retry.attempts()) {
                    giveUp(record, e);
                    return true;
                }
            }
            if (stopped.await(retry.backoffAfter(attempt).toNanos(), TimeUnit.NANOSECONDS)) {
                return false;
            }
        }
    }

    private void giveUp(ConsumerRecord record, Exception error) {
        retry.deadLetterTopic()
                .map(topic -> DeadLetter.of(topic, record, groupId, retry.attempts(), error))
                .ifPresent(letter -> Waits.await(producer.send(letter)));
        LOG.error(
                "{} failed {} times, and is {}",
                record,
                retry.attempts(),
                retry.deadLetterTopic().map(topic -> "now in " + topic).orElse("skipped"),
                error);
    }

    /** Only logs a failure, because it would hide the one that ends {@link #run}. */
    private void commitDone() {
        try {
            done.values().stream().map(consumer::commitAsync).toList().forEach(Waits::await);
        } catch (TaffrailException | IllegalStateException e) {
            LOG.warn("group {}: the last commit failed, so records may be repeated", groupId, e);
        }
    }
}
