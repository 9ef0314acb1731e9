// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import io.taffrail.client.Credentials;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Factory of Kafka's Java clients for text. Further settings alternate between names and values.
 */
record KafkaClients(Map<String, Object> common) {
    static final Duration POLL = Duration.ofMillis(20);

    KafkaClients with(Object... settings) {
        Map<String, Object> all = new HashMap<>(common);
        for (int i = 0; i < settings.length; i += 2) {
            all.put((String) settings[i], settings[i + 1]);
        }
        return new KafkaClients(all);
    }

    KafkaClients withTls(Path ca) {
        return with(
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                ca.toString());
    }

    KafkaClients withPassword(String token) {
        return withUser("PLAIN", "any", token);
    }

    KafkaClients withUser(String mechanism, String name, String password) {
        return with(
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%sLoginModule required username=\"%s\" password=\"%s\";"
                        .formatted(
                                mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram",
                                name,
                                password));
    }

    KafkaClients withCertificate(Credentials own) throws IOException {
        return with(
                "security.protocol",
                "SSL",
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.certificate.chain",
                Files.readString(own.tlsCert().orElseThrow()),
                "ssl.keystore.key",
                Files.readString(own.tlsKey().orElseThrow()));
    }

    Admin admin() {
        return Admin.create(common);
    }

    KafkaProducer<String, String> producer(Object... settings) {
        return new KafkaProducer<>(
                with(settings).common, new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Object... settings) {
        KafkaClients prompt =
                with(
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false,
                        "fetch.max.wait.ms",
                        50,
                        "heartbeat.interval.ms",
                        100);
        return new KafkaConsumer<>(
                prompt.with(settings).common, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns a consumer without a group at the start of partition 0. */
    KafkaConsumer<String, String> reader(String topic, Object... settings) {
        KafkaConsumer<String, String> reader = consumer(settings);
        reader.assign(List.of(new TopicPartition(topic, 0)));
        return reader;
    }

    /** Creates a topic with one replica, and waits until its partitions have leaders. */
    void createTopic(String topic, int partitions, Map<String, String> settings) throws Exception {
        try (Admin admin = admin();
                KafkaConsumer<String, String> probe = consumer("allow.auto.create.topics", false)) {
            admin.createTopics(
                            List.of(new NewTopic(topic, partitions, (short) 1).configs(settings)))
                    .all()
                    .get();
            probe.endOffsets(
                    IntStream.range(0, partitions)
                            .mapToObj(number -> new TopicPartition(topic, number))
                            .toList());
        }
    }

    static double metric(KafkaProducer<?, ?> producer, String name) {
        return (double)
                producer.metrics().values().stream()
                        .filter(metric -> metric.metricName().name().equals(name))
                        .findFirst()
                        .orElseThrow()
                        .metricValue();
    }

    /** Polls until it has at least so many records. */
    static List<ConsumerRecord<String, String>> read(
            KafkaConsumer<String, String> consumer, int count) throws Exception {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        Deadline.require(
                count + " records arrive",
                () -> {
                    consumer.poll(POLL).forEach(records::add);
                    return records.size() >= count;
                });
        return records;
    }
}
