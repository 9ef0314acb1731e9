// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.model.LogError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * Writer that commits and aborts numbered transactions on its own thread. Each has one record in
 * every partition of a topic. For one calling thread.
 */
public final class TransactionLoad implements AutoCloseable {
    /** Size of a record with which the client streams a transaction before its commit. */
    private static final int LARGE_BYTES = 40_000;

    private static final long OPEN_MS = 100;
    private static final String END = "end";

    private final TaffrailClient client;
    private final TopicDescription topic;
    private final List<Integer> committed = new CopyOnWriteArrayList<>();
    private final FutureTask<Void> writing = new FutureTask<>(this::write);
    private final Thread thread = new Thread(writing, "transactions");
    private volatile boolean stopping;

    public TransactionLoad(TaffrailClient client, TopicDescription topic) {
        this.client = client;
        this.topic = topic;
    }

    public void start() {
        thread.start();
    }

    /** Commits a small transaction, aborts a large one and commits a large one, in turn. */
    private Void write() throws InterruptedException {
        try (TransactionalProducer producer =
                client.newTransactionalProducer(topic.topic(), TransactionSettings.defaults())) {
            for (int number = 0; !stopping; number++) {
                send(producer, number, number % 3 == 0 ? 0 : LARGE_BYTES);
                TimeUnit.MILLISECONDS.sleep(OPEN_MS);
                if (number % 3 == 1) {
                    producer.abort();
                } else {
                    commit(producer, number);
                }
            }
        }
        return null;
    }

    private void send(TransactionalProducer producer, int number, int paddingBytes) {
        for (int partition = 0; partition < topic.partitionCount(); partition++) {
            producer.send(
                    ProducerRecord.of(topic.topic(), Integer.toString(number))
                            .withPartition(partition)
                            .withHeader("padding", new byte[paddingBytes]));
        }
    }

    private void commit(TransactionalProducer producer, int number) {
        try {
            producer.commit();
            committed.add(number);
        } catch (TaffrailException e) {
            if (!e.is(LogError.TRANSACTION_ABORTED)) {
                throw e;
            }
            producer.abort();
        }
    }

    /** Waits for two more commits. Throws the failure that has ended the writer, if any. */
    public void awaitProgress() throws Exception {
        int wanted = committed.size() + 2;
        Deadline.require(
                "transactions are committed", () -> writing.isDone() || committed.size() >= wanted);
        if (writing.isDone()) {
            writing.get();
        }
    }

    /** Checks that readers get each committed transaction once and in order, and no other. */
    public void stopAndCheck() throws Exception {
        close();
        writing.get();
        for (int number = 0; number < topic.partitionCount(); number++) {
            PartitionRef partition = PartitionRef.of(topic.topic(), number);
            try (Producer plain = client.newProducer();
                    Consumer consumer = client.newConsumer()) {
                // A reader reaches this record only after all transactions before it are decided.
                TaffrailClient.await(
                        plain.send(ProducerRecord.of(topic.topic(), END).withPartition(number)));
                consumer.assign(partition, StartFrom.earliest());
                List<ConsumerRecord> records = readToEnd(consumer);
                ConsumerRecord end =
                        records.stream()
                                .filter(record -> text(record).equals(END))
                                .findFirst()
                                .orElseThrow();
                records.remove(end);
                assertThat(records)
                        .map(record -> Integer.valueOf(text(record)))
                        .as("transactions in %s", partition)
                        .isEqualTo(committed);
                assertThat(end.offset())
                        .as("%s has more than the record and the marker of each commit", partition)
                        .isGreaterThan(2L * committed.size());
            }
        }
    }

    private static List<ConsumerRecord> readToEnd(Consumer consumer) throws Exception {
        List<ConsumerRecord> records = new ArrayList<>();
        Deadline.require(
                "all transactions are decided and read",
                () -> {
                    records.addAll(consumer.poll(Duration.ofMillis(100)));
                    return records.stream().anyMatch(record -> text(record).equals(END));
                });
        return records;
    }

    private static String text(ConsumerRecord record) {
        return new String(record.value(), UTF_8);
    }

    @Override
    public void close() {
        stopping = true;
        Deadline.join(thread);
    }
}
