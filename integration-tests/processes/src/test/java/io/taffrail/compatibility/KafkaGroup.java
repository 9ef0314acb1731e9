// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Group in {@link ReleasedData} that Kafka's consumer has committed through the gateway. */
final class KafkaGroup {
    static final String ID = "kafka";

    private static final TopicPartition PARTITION = new TopicPartition(ReleasedData.PLAIN, 0);
    private static final String NOTE = "note from Kafka";

    private KafkaGroup() {}

    /** Joins the group, commits its next record, and returns the offset of that record. */
    static long processOne(String gateway) {
        try (KafkaConsumer<String, String> member = consumer(gateway)) {
            member.subscribe(List.of(PARTITION.topic()));
            var first = member.poll(Duration.ofSeconds(60)).records(PARTITION).get(0);
            member.commitSync(
                    Map.of(
                            PARTITION,
                            new OffsetAndMetadata(first.offset() + 1, first.leaderEpoch(), NOTE)));
            return first.offset();
        }
    }

    static void requireCommitted(String gateway, long offset) {
        try (KafkaConsumer<String, String> consumer = consumer(gateway)) {
            assertThat(consumer.committed(Set.of(PARTITION)).get(PARTITION))
                    .returns(offset, OffsetAndMetadata::offset)
                    .returns(NOTE, OffsetAndMetadata::metadata);
        }
    }

    private static KafkaConsumer<String, String> consumer(String gateway) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        gateway,
                        "group.id",
                        ID,
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false,
                        "fetch.max.wait.ms",
                        50),
                new StringDeserializer(),
                new StringDeserializer());
    }
}
