// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.backups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.MoreExecutors;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.cluster.MoneyWorker;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Programs of one user, which run in threads until they are closed. A feeder writes each number to
 * a table and then to each of the {@link #INPUTS}, one after the other. A bank, a queue's worker
 * and a Kafka group turn their inputs into outputs.
 */
final class Shop implements AutoCloseable {
    static final String TABLE = "table";
    static final String HISTORY = "history";
    static final String JOBS = "jobs";
    static final String EVENTS = "events";
    static final String JOBS_DONE = "jobs-done";
    static final String EVENTS_SEEN = "events-seen";
    static final List<String> INPUTS = List.of(HISTORY, JOBS, EVENTS, MoneyWorker.TRANSFERS);

    /** Number of keys in the table. The feeder deletes the older ones. */
    static final int KEYS = 5;

    private static final Duration POLL = Duration.ofMillis(50);

    private final TaffrailClient client;
    private final TaffrailClient worker;
    private final Producer producer;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> programs = new ArrayList<>();
    private final Set<Integer> handled = ConcurrentHashMap.newKeySet();
    private final AtomicInteger fed = new AtomicInteger();
    private volatile int limit = Integer.MAX_VALUE;
    private volatile boolean closed;

    /**
     * @param present number of records that each input has already
     */
    Shop(ClientSettings settings, Map<String, Object> kafka, Map<String, Integer> present) {
        client = TaffrailClient.connect(settings);
        worker = TaffrailClient.connect(settings);
        producer = client.newProducer();
        fed.set(present.getOrDefault(MoneyWorker.TRANSFERS, 0));
        programs.add(threads.submit(() -> feed(present)));
        programs.add(threads.submit(this::bank));
        programs.add(threads.submit(this::work));
        programs.add(threads.submit(() -> consume(kafka)));
    }

    private Void feed(Map<String, Integer> present) throws InterruptedException {
        while (!closed) {
            TimeUnit.MILLISECONDS.sleep(10);
            int next = fed.get();
            if (next < limit) {
                String key = Integer.toString(next);
                send(ProducerRecord.of(TABLE, key, key));
                send(ProducerRecord.of(TABLE, Integer.toString(next - KEYS), null));
                for (String input : INPUTS) {
                    if (next >= present.getOrDefault(input, 0)) {
                        send(ProducerRecord.of(input, key, key));
                    }
                }
                fed.set(next + 1);
            }
        }
        return null;
    }

    private void send(ProducerRecord record) {
        TaffrailClient.await(producer.send(record));
    }

    private void bank() {
        GroupConsumer consumer =
                client.newGroupConsumer(
                        MoneyWorker.GROUP,
                        List.of(MoneyWorker.TRANSFERS),
                        GroupConsumerSettings.defaults().withAutoCommit(false));
        TransactionalProducer postings = client.newTransactionalProducer(consumer);
        while (!closed) {
            byte[] transaction = UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8);
            try {
                consumer.poll(POLL)
                        .forEach(transfer -> MoneyWorker.post(transfer, transaction, postings));
                postings.commit();
            } catch (TaffrailException e) {
                postings.abort();
            }
        }
    }

    private Void work() throws InterruptedException {
        worker.work(JOBS, task -> handle(task.record().valueText(), JOBS_DONE), 4);
        return null;
    }

    private void consume(Map<String, Object> settings) {
        KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        try {
            consumer.subscribe(List.of(EVENTS));
            while (!closed) {
                consumer.poll(POLL).forEach(event -> handle(event.value(), EVENTS_SEEN));
            }
        } finally {
            Thread.interrupted();
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    private void handle(String number, String output) {
        handled.add(Integer.parseInt(number));
        send(ProducerRecord.of(output, number, number));
    }

    /** Returns how many numbers are in all inputs. Fails if a program has ended. */
    int fed() throws ExecutionException, InterruptedException {
        for (Future<?> program : programs) {
            if (program.isDone()) {
                throw new AssertionError("a program has ended: " + program.get());
            }
        }
        return fed.get();
    }

    void feedUpTo(int count) {
        limit = count;
    }

    /** Returns the numbers that the worker or the Kafka group has got. */
    Set<Integer> handled() {
        return Set.copyOf(handled);
    }

    @Override
    public void close() {
        closed = true;
        threads.shutdownNow();
        abandon(worker);
        abandon(client);
        assertThat(MoreExecutors.shutdownAndAwaitTermination(threads, Duration.ofMinutes(1)))
                .isTrue();
    }

    private static void abandon(TaffrailClient any) {
        try {
            any.close(Duration.ZERO);
        } catch (TaffrailException e) {
            // Records were on their way.
        }
    }
}
