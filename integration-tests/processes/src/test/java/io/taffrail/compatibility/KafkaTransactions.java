// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.gateway.Wire;
import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.workload.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Transactions of Kafka's producer in {@link ReleasedData}. Each has one record, and an offset for
 * the group {@value #GROUP}. The last two are still open, and a plain record follows them.
 *
 * <pre>
 *   record      transactional id   offset
 *   committed   kafka-resumed      1
 *   aborted     kafka-resumed      2
 *   resumed     kafka-resumed      3
 *   fenced      kafka-fenced       4
 * </pre>
 */
final class KafkaTransactions {
    private static final String RESUMED = "kafka-resumed";
    private static final String FENCED = "kafka-fenced";
    private static final String GROUP = "kafka-input";

    /** Groups that the transactions use. A transactional id is one too. */
    static final List<String> GROUPS = List.of(RESUMED, FENCED, GROUP);

    private static final TopicPartition OUTPUT = new TopicPartition("kafka-output", 0);
    private static final TopicPartition INPUT = new TopicPartition(ReleasedData.PLAIN, 0);
    private static final int TIMEOUT_MS = 900_000;

    private KafkaTransactions() {}

    static void write(NodeProcess node, String gateway) throws Exception {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                KafkaConsumer<String, String> source =
                        consumer(Map.of("bootstrap.servers", gateway, "group.id", GROUP))) {
            ConsumerGroupMetadata group = source.groupMetadata();
            TaffrailClient.await(
                    client.admin()
                            .createTopic(
                                    NewTopic.named(OUTPUT.topic())
                                            .withConfig("retention.ms", "-1")));
            KafkaProducer<String, String> resumed = producer(gateway, RESUMED);
            begin(resumed, group, "committed", 1);
            resumed.commitTransaction();
            begin(resumed, group, "aborted", 2);
            resumed.abortTransaction();
            begin(resumed, group, "resumed", 3);
            resumed.close(Duration.ZERO); // with more time, it would abort
            KafkaProducer<String, String> fenced = producer(gateway, FENCED);
            begin(fenced, group, "fenced", 4);
            fenced.close(Duration.ZERO);
            try (var plain = client.newProducer()) {
                TaffrailClient.await(
                        plain.send(io.taffrail.client.ProducerRecord.of(OUTPUT.topic(), "plain")));
            }
        }
        check(HostPort.parse(gateway));
    }

    /** Returns a producer that has fenced the earlier ones with this transactional id. */
    private static KafkaProducer<String, String> producer(String gateway, String id) {
        KafkaProducer<String, String> producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                gateway,
                                "transactional.id",
                                id,
                                "transaction.timeout.ms",
                                TIMEOUT_MS),
                        new StringSerializer(),
                        new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    private static void begin(
            KafkaProducer<String, String> producer,
            ConsumerGroupMetadata group,
            String value,
            long offset)
            throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(OUTPUT.topic(), value)).get();
        producer.sendOffsetsToTransaction(Map.of(INPUT, new OffsetAndMetadata(offset)), group);
    }

    private static KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    /** Checks that the open transactions are open, and hold back all that follows. */
    static void check(HostPort gateway) throws Exception {
        assertThat(read(gateway, "read_uncommitted"))
                .containsExactly("committed", "aborted", "resumed", "fenced", "plain");
        assertThat(read(gateway, "read_committed")).containsExactly("committed");
        try (Admin admin = admin(gateway)) {
            assertThat(admin.describeTransactions(List.of(RESUMED, FENCED)).all().get().values())
                    .map(TransactionDescription::state)
                    .containsExactly(TransactionState.ONGOING, TransactionState.ONGOING);
            assertThat(offset(admin, false)).isEqualTo(1);
        }
    }

    /** Commits one open transaction, as Flink does after a restart, and fences the other. */
    static void endOpenOnes(HostPort gateway) throws Exception {
        try (Admin admin = admin(gateway);
                Wire wire = new Wire(gateway)) {
            TransactionDescription open =
                    admin.describeTransactions(List.of(RESUMED)).description(RESUMED).get();
            Map<String, Object> commit =
                    Wire.fields(
                            "transactional_id",
                            RESUMED,
                            "producer_id",
                            open.producerId(),
                            "producer_epoch",
                            open.producerEpoch(),
                            "committed",
                            true);
            Deadline.await(
                    "the transaction is committed",
                    () -> {
                        Errors error =
                                Errors.forCode(
                                        wire.call(ApiKeys.END_TXN, 3, commit)
                                                .get("error_code")
                                                .shortValue());
                        assertThat(error).isIn(Errors.NONE, Errors.CONCURRENT_TRANSACTIONS); // K2
                        return error == Errors.NONE;
                    });
        }
        producer(gateway.toString(), FENCED).close();
        requireEnded(gateway, 3, "committed", "resumed", "plain");
    }

    /** Checks that a restore has aborted both open transactions (K12). */
    static void requireOpenOnesAborted(HostPort gateway) throws Exception {
        requireEnded(gateway, 1, "committed", "plain");
    }

    private static void requireEnded(HostPort gateway, long offset, String... values)
            throws Exception {
        Deadline.await(
                "no transaction is open", () -> read(gateway, "read_committed").contains("plain"));
        assertThat(read(gateway, "read_committed")).containsExactly(values);
        try (Admin admin = admin(gateway)) {
            assertThat(offset(admin, true)).isEqualTo(offset);
        }
    }

    private static Admin admin(HostPort gateway) {
        return Admin.create(Map.of("bootstrap.servers", gateway.toString()));
    }

    /** Returns the group's committed offset. A stable one waits for open transactions. */
    private static long offset(Admin admin, boolean stable) throws Exception {
        return admin.listConsumerGroupOffsets(
                        GROUP, new ListConsumerGroupOffsetsOptions().requireStable(stable))
                .partitionsToOffsetAndMetadata()
                .get()
                .get(INPUT)
                .offset();
    }

    /** Returns the values up to the end that a reader with this isolation level sees. */
    private static List<String> read(HostPort gateway, String isolation) throws Exception {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> reader =
                consumer(
                        Map.of(
                                "bootstrap.servers",
                                gateway.toString(),
                                "isolation.level",
                                isolation,
                                "fetch.max.wait.ms",
                                50))) {
            reader.assign(List.of(OUTPUT));
            reader.seek(OUTPUT, 0);
            long end = reader.endOffsets(List.of(OUTPUT)).get(OUTPUT);
            Deadline.await(
                    "the reader is at the end",
                    () -> {
                        reader.poll(Duration.ofMillis(20))
                                .forEach(record -> values.add(record.value()));
                        return reader.position(OUTPUT) >= end;
                    });
        }
        return values;
    }
}
