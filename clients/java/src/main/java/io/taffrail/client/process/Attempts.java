// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.Processor;
import io.taffrail.client.connection.LogLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Caller of the handler, which carries out the {@link FailurePolicy}. Thread-safe. */
final class Attempts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("io.taffrail.client.Processor");

    private final Processor.BatchHandler handler;
    private final FailurePolicy policy;
    private final DeadLetterTopic deadLetters;
    private final Counters counters;
    private final LogLimit limit = new LogLimit();

    Attempts(
            Processor.BatchHandler handler,
            FailurePolicy policy,
            DeadLetterTopic deadLetters,
            Counters counters) {
        this.handler = handler;
        this.policy = policy;
        this.deadLetters = deadLetters;
        this.counters = counters;
    }

    /** Calls the handler once. Never throws. */
    Outcome attempt(Schedule.Task task) {
        try {
            return call(task.records(), task.failures());
        } catch (InterruptedException | RuntimeException | Error e) {
            return new Outcome.Fatal(e);
        }
    }

    private Outcome call(List<ConsumerRecord> records, long failures) throws InterruptedException {
        try {
            handler.handle(records);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            Optional<Duration> later = policy.postponement(e);
            return later.isPresent()
                    ? new Outcome.Again(later.get(), failures, false)
                    : failed(records, failures + 1, e);
        }
        counters.processed.add(records.size());
        return Outcome.FINISHED;
    }

    private Outcome failed(List<ConsumerRecord> records, long failures, Exception error)
            throws InterruptedException {
        counters.failedAttempts.increment();
        counters.lastError = error.toString();
        long count = limit.add(1, System.nanoTime());
        if (count > 0) {
            String what =
                    records.size() == 1
                            ? records.get(0).toString()
                            : records.size() + " records from " + records.get(0);
            LOG.warn(
                    "attempt {} failed for {} (failed attempts since the last message: {})",
                    failures,
                    what,
                    count,
                    error);
        }
        return switch (policy.after(failures)) {
            case RETRY -> new Outcome.Again(policy.backoffAfter(failures), failures, false);
            case STOP -> new Outcome.Fatal(error);
            case SKIP, DEAD_LETTER ->
                    records.size() > 1
                            ? new Outcome.Again(Duration.ZERO, failures, true)
                            : setAside(records.get(0), failures, error);
        };
    }

    private Outcome setAside(ConsumerRecord record, long failures, Exception error)
            throws InterruptedException {
        Optional<String> topic = policy.retry().deadLetterTopic();
        if (topic.isPresent() && !deadLetters.store(record, error)) {
            return new Outcome.Again(Duration.ZERO, failures, false);
        }
        (topic.isPresent() ? counters.deadLetters : counters.skipped).increment();
        LOG.error(
                "{} failed {} times, and is {}",
                record,
                failures,
                topic.map(name -> "now in " + name).orElse("skipped"),
                error);
        return Outcome.FINISHED;
    }

    @Override
    public void close() {
        long count = limit.takeRest();
        if (count > 0) {
            LOG.warn("{} more attempts failed since the last message", count);
        }
    }
}
