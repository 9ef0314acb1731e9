// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.produce.StreamingProducer;
import io.taffrail.client.produce.TracedProducer;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.Compression;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Writes the records that a processor's handler could not process to the dead-letter topic, and
 * waits until each is stored. It retries transient errors until the processor stops. Thread-safe.
 */
final class DeadLetterTopic implements AutoCloseable {
    /** Time that a letter still gets after a stop. Without an answer, its record is repeated. */
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(5);

    private static final Duration STOP_CHECK = Duration.ofMillis(100);

    private final ClusterConnection connection;
    private final String groupId;
    private final FailurePolicy policy;
    private final BooleanSupplier stopped;
    private final Map<Compression, Producer> producers = new ConcurrentHashMap<>();

    DeadLetterTopic(
            ClusterConnection connection,
            String groupId,
            FailurePolicy policy,
            BooleanSupplier stopped) {
        this.connection = connection;
        this.groupId = groupId;
        this.policy = policy;
        this.stopped = stopped;
    }

    /** Fails if the settings name a topic that does not exist. */
    void requireTopic() throws InterruptedException {
        Optional<String> topic = policy.retry().deadLetterTopic();
        if (topic.isPresent()) {
            var _ = await(() -> connection.metadata().topic(topic.get()), Duration.ZERO);
        }
    }

    /** Returns true once the letter is stored, or false if the processor has stopped first. */
    boolean store(ConsumerRecord record, long failures, Exception error)
            throws InterruptedException {
        ProducerRecord letter =
                DeadLetterFormat.of(
                        policy.retry().deadLetterTopic().orElseThrow(),
                        record,
                        groupId,
                        (int) Math.min(failures, policy.retry().attempts()),
                        error);
        try {
            return send(letter);
        } catch (TaffrailException e) {
            TaffrailException named =
                    new TaffrailException(
                            "cannot store the dead letter of %s in %s: %s"
                                    .formatted(record, letter.topic(), e.getMessage()),
                            e.reason().orElse(null),
                            e.code(),
                            e.metadata(),
                            e.retriable(),
                            e);
            throw e.maybeStored() ? named.withMaybeStored() : named;
        }
    }

    private boolean send(ProducerRecord letter) throws InterruptedException {
        try {
            return await(() -> producer(Compression.NONE).send(letter), STOP_PATIENCE);
        } catch (TaffrailException e) {
            if (!e.is(LogError.BATCH_TOO_LARGE)) {
                throw e;
            }
            // The record may have fitted its own topic only because it was compressed.
            return await(() -> producer(Compression.ZSTD).send(letter), STOP_PATIENCE);
        }
    }

    /** Returns a producer without a limit of memory, because each handler waits for its letter. */
    private Producer producer(Compression compression) {
        ProducerSettings settings =
                ProducerSettings.defaults()
                        .withCompression(compression)
                        .withMaxBufferedBytes(Integer.MAX_VALUE);
        return producers.computeIfAbsent(
                compression,
                absent -> TracedProducer.traced(StreamingProducer.quiet(settings, connection)));
    }

    /** Repeats a call through outages. Returns whether it succeeded before the stop. */
    private boolean await(Supplier<CompletableFuture<?>> call, Duration afterStop)
            throws InterruptedException {
        CompletableFuture<?> result = call.get();
        while (true) {
            boolean isLast = stopped.getAsBoolean();
            try {
                result.get((isLast ? afterStop : STOP_CHECK).toNanos(), TimeUnit.NANOSECONDS);
                return true;
            } catch (TimeoutException e) {
                if (isLast) {
                    return false;
                }
            } catch (ExecutionException e) {
                requirePassing(e.getCause());
                if (isLast) {
                    return false;
                }
                Thread.sleep(STOP_CHECK.toMillis());
                result = call.get();
            }
        }
    }

    private void requirePassing(Throwable failure) {
        if (!(failure instanceof TaffrailException why)) {
            throw new CompletionException(failure);
        }
        boolean waits =
                connection.channels().wasAnswered() || !connection.settings().waitForBroker();
        if (!why.retriable() || !waits) {
            throw why;
        }
    }

    @Override
    public void close() {
        for (Producer producer : producers.values()) {
            try {
                producer.close(Duration.ZERO);
            } catch (TaffrailException e) {
                // The records of unanswered letters are not committed.
            }
        }
    }
}
