// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static io.taffrail.gateway.Wire.fields;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Requests for {@link Wire} about one topic, partition or group, for all versions. */
final class Requests {
    static final long LATEST = -1;
    static final long EARLIEST = -2;
    static final int TOPIC = 2;
    static final int TIMEOUT_MS = 30_000;

    /** Sender of a group's requests. Its instance may be null. */
    record Member(String group, String id, String instance, int generation) {
        static Member outside(String group) {
            return new Member(group, "", null, -1);
        }

        Member after(JsonNode joined) {
            return new Member(
                    group,
                    joined.get("member_id").asText(),
                    instance,
                    joined.get("generation_id").asInt());
        }

        Map<String, Object> sends(Object... more) {
            Map<String, Object> request =
                    fields(
                            "group_id",
                            group,
                            "member_id",
                            id,
                            "group_instance_id",
                            instance,
                            "generation_id",
                            generation,
                            "generation_id_or_member_epoch",
                            generation);
            request.putAll(fields(more));
            return request;
        }
    }

    private Requests() {}

    /** Returns the settings for texts like {@code name=value}. */
    static List<Map<String, Object>> configs(String... settings) {
        return Stream.of(settings)
                .map(each -> each.split("=", 2))
                .map(pair -> fields("name", pair[0], "value", pair[1]))
                .toList();
    }

    static Map<String, Object> topic(
            String name, int partitions, int replicas, String... settings) {
        return fields(
                "name",
                name,
                "num_partitions",
                partitions,
                "replication_factor",
                replicas,
                "configs",
                configs(settings));
    }

    static Map<String, Object> createTopics(Object topics) {
        return fields("topics", topics, "timeout_ms", TIMEOUT_MS);
    }

    static Map<String, Object> delete(String topic) {
        return fields(
                "topics", fields("name", topic), "topic_names", topic, "timeout_ms", TIMEOUT_MS);
    }

    /** Returns a request that describes or changes the settings of a topic. */
    static Map<String, Object> settings(String topic, Object configs) {
        return fields(
                "resources",
                fields("resource_type", TOPIC, "resource_name", topic, "configs", configs));
    }

    static SimpleRecord record(String key, String value) {
        return new SimpleRecord(
                System.currentTimeMillis(), key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    static MemoryRecords batch(SimpleRecord... records) {
        return MemoryRecords.withRecords(Compression.NONE, records);
    }

    static Map<String, Object> produce(String topic, int partition, int acks, MemoryRecords batch) {
        return fields(
                "acks",
                acks,
                "timeout_ms",
                TIMEOUT_MS,
                "topic_data",
                fields(
                        "name",
                        topic,
                        "partition_data",
                        fields("index", partition, "records", batch)));
    }

    static Map<String, Object> initProducer() {
        return fields("producer_id", -1, "producer_epoch", -1);
    }

    /** Returns a request about a partition, with further fields of that partition. */
    static Map<String, Object> about(String topic, int partition, Object... more) {
        Map<String, Object> named =
                fields(
                        "partition",
                        partition,
                        "partition_index",
                        partition,
                        "current_leader_epoch",
                        -1,
                        "last_fetched_epoch",
                        -1);
        named.putAll(fields(more));
        return fields(
                "replica_id",
                -1,
                "timeout_ms",
                TIMEOUT_MS,
                "topics",
                fields("name", topic, "topic", topic, "partitions", named));
    }

    /** Returns a request that does not wait for new records. */
    static Map<String, Object> fetch(String topic, int partition, long offset, int maxBytes) {
        Map<String, Object> request =
                about(topic, partition, "fetch_offset", offset, "partition_max_bytes", maxBytes);
        request.putAll(fields("max_bytes", 50 << 20, "min_bytes", 1, "session_epoch", -1));
        return request;
    }

    static Map<String, Object> join(Member member, String topic) {
        ByteBuffer subscription =
                ConsumerProtocol.serializeSubscription(
                        new ConsumerPartitionAssignor.Subscription(List.of(topic)));
        return member.sends(
                "session_timeout_ms",
                1_800_000,
                "rebalance_timeout_ms",
                1_800_000,
                "protocol_type",
                "consumer",
                "protocols",
                fields("name", "range", "metadata", subscription));
    }

    static Map<String, Object> sync(Member member) {
        return member.sends(
                "protocol_type",
                "consumer",
                "protocol_name",
                "range",
                "assignments",
                fields("member_id", member.id, "assignment", ByteBuffer.wrap(new byte[] {7})));
    }

    static Map<String, Object> commit(
            Member member, String topic, int partition, long offset, int epoch, String metadata) {
        return member.sends(
                "retention_time_ms",
                -1,
                "topics",
                about(
                                topic,
                                partition,
                                "committed_offset",
                                offset,
                                "committed_leader_epoch",
                                epoch,
                                "committed_metadata",
                                metadata)
                        .get("topics"));
    }

    static Map<String, Object> committed(String group, String topic, int partition) {
        Object topics = fields("name", topic, "partition_indexes", partition);
        return fields(
                "group_id",
                group,
                "topics",
                topics,
                "groups",
                fields("group_id", group, "topics", topics));
    }

    static Map<String, Object> deleteOffset(String group, String topic, int partition) {
        return fields("group_id", group, "topics", about(topic, partition).get("topics"));
    }

    /** Returns the first error anywhere in a response. */
    static Errors error(JsonNode response) {
        return Stream.of("error_code", "partition_error_code")
                .flatMap(field -> response.findValues(field).stream())
                .map(code -> Errors.forCode(code.shortValue()))
                .filter(error -> error != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
    }

    static JsonNode done(JsonNode response) {
        assertThat(error(response)).as("%s", response).isEqualTo(Errors.NONE);
        return response;
    }

    static long offset(Wire wire, String topic, int partition, long which) throws IOException {
        return wire.call(ApiKeys.LIST_OFFSETS, 1, about(topic, partition, "timestamp", which))
                .findValue("offset")
                .asLong();
    }

    /** Returns the records of a response from an offset on. */
    static List<JsonNode> records(JsonNode fetched, long from) {
        return fetched.findParents("offset").stream()
                .filter(record -> record.get("offset").asLong() >= from)
                .toList();
    }

    /** Reads a whole partition, until a response has no batch. */
    static List<JsonNode> readAll(Wire wire, int version, String topic, int partition, int maxBytes)
            throws IOException {
        List<JsonNode> records = new ArrayList<>();
        for (long next = offset(wire, topic, partition, EARLIEST); ; ) {
            JsonNode fetched =
                    done(
                            wire.call(
                                    ApiKeys.FETCH,
                                    version,
                                    fetch(topic, partition, next, maxBytes)));
            List<JsonNode> ends = fetched.findValues("last_offset");
            if (ends.isEmpty()) {
                return records;
            }
            records.addAll(records(fetched, next));
            next = ends.get(ends.size() - 1).asLong() + 1;
        }
    }
}
