// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.workload.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.UnknownProducerIdException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's producers that nobody stops for a restore, so that their sequences are ahead of the log.
 * Taffrail's own clients refuse a cluster with another id.
 */
public final class Survivors implements AutoCloseable {
    public static final String TOPIC = "survivors";

    private final KafkaProducer<String, String> idempotent;
    private final KafkaProducer<String, String> transactional;

    public Survivors(Map<String, Object> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        idempotent = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        config.put("transactional.id", TOPIC);
        transactional = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    public void writeBeforeThePoint() throws Exception {
        transactional.initTransactions();
        idempotent.send(record(1)).get();
        commit(2);
    }

    public void writeAfterThePoint() throws Exception {
        idempotent.send(record(3)).get();
        commit(4);
    }

    private static ProducerRecord<String, String> record(int number) {
        return new ProducerRecord<>(TOPIC, 0, null, Integer.toString(number));
    }

    private void commit(int number) throws Exception {
        transactional.beginTransaction();
        transactional.send(record(number)).get();
        transactional.commitTransaction();
    }

    /**
     * Waits until both have tried each node of the empty cluster, whose answer they must not take
     * for final.
     */
    public void awaitAttempts() throws Exception {
        for (KafkaProducer<String, String> producer : List.of(idempotent, transactional)) {
            double before = total(producer, "connection-close-total");
            Deadline.await(
                    "the producer connects again",
                    () -> total(producer, "connection-close-total") >= before + 3);
        }
    }

    private static double total(KafkaProducer<String, String> producer, String metric) {
        return producer.metrics().entrySet().stream()
                .filter(each -> each.getKey().name().equals(metric))
                .mapToDouble(each -> (Double) each.getValue().metricValue())
                .sum();
    }

    /** Checks that both go on after the restore, and that what is acknowledged then is stored. */
    public void requireBothGoOn(Supplier<List<Integer>> stored) throws Exception {
        idempotent.send(record(5)).get();
        assertThatThrownBy(() -> commit(6)).hasCauseInstanceOf(UnknownProducerIdException.class);
        transactional.abortTransaction();
        commit(7);

        assertThat(stored.get()).containsExactly(1, 2, 5, 7);
    }

    @Override
    public void close() {
        idempotent.close(Duration.ZERO);
        transactional.close(Duration.ZERO);
    }
}
