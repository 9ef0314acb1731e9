// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.UnknownProducerIdException;
import org.apache.kafka.common.serialization.StringSerializer;

/** Producers that nobody stops for a restore, so that their sequences are ahead of the log. */
final class Survivors implements AutoCloseable {
    static final String TOPIC = "survivors";

    private final TaffrailClient client;
    private final Producer plain;
    private final KafkaProducer<String, String> transactional;

    Survivors(ClientSettings settings, Map<String, Object> ofKafka) {
        Map<String, Object> config = new HashMap<>(ofKafka);
        config.put("transactional.id", TOPIC);
        client = TaffrailClient.connect(settings);
        plain = client.newProducer();
        transactional = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    void begin() throws Exception {
        transactional.initTransactions();
        write(1);
    }

    /** Writes a number with each producer. */
    void write(int number) throws Exception {
        plain.send(ProducerRecord.of(TOPIC, "" + number).withPartition(0)).get();
        commit(number);
    }

    private void commit(int number) throws Exception {
        transactional.beginTransaction();
        transactional
                .send(
                        new org.apache.kafka.clients.producer.ProducerRecord<>(
                                TOPIC, 0, null, "" + number))
                .get();
        transactional.commitTransaction();
    }

    /** Checks that what is acknowledged after the restore is stored, and that nobody is fenced. */
    void requireNoSilentLoss(Supplier<List<Integer>> stored) throws Exception {
        List<Integer> expected = new ArrayList<>(List.of(1, 1));
        assertThat(stored.get()).isEqualTo(expected);
        for (int number = 3; number < 6; number++) {
            if (plain.send(ProducerRecord.of(TOPIC, "" + number).withPartition(0))
                    .handle((result, thrown) -> thrown == null)
                    .get()) {
                expected.add(number);
            }
        }

        assertThatThrownBy(() -> commit(6)).hasCauseInstanceOf(UnknownProducerIdException.class);
        transactional.abortTransaction();
        commit(7);

        expected.add(7);
        assertThat(stored.get()).isEqualTo(expected);
    }

    @Override
    public void close() {
        transactional.close(Duration.ZERO);
        client.close();
    }
}
