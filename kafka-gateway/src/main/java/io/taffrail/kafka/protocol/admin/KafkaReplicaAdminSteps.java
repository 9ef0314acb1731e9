// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.taffrail.api.v1.PartitionLeader;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.TopicLeaders;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Holds the steps that the handlers of Kafka's reassignment and leader election requests share:
 * checking the permission, finding the partitions, and grouping the results by topic.
 */
final class KafkaReplicaAdminSteps {
    /** Limit of ReassignPartitions and of ElectLeaders. */
    static final int PARTITIONS_IN_A_CALL = 10_000;

    static final KafkaAdminOutcome UNKNOWN =
            new KafkaAdminOutcome(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no such partition");

    private KafkaReplicaAdminSteps() {}

    /** Fails unless the client sees the real brokers, and may change the cluster. */
    static CompletableFuture<?> requireAllowed(KafkaCall call) {
        return call.peers().areBrokers()
                ? GatewayAccessCalls.requireAdministrator(call.caller())
                : failedFuture(
                        RefusedException.invalidArgument(
                                "broker",
                                "the clients of a separate gateway do not see the brokers: use kafka.listen, or 'taffrail cluster'"));
    }

    /** Returns the partitions of those topics that exist. */
    static CompletableFuture<Map<KafkaPartition, PartitionLeader>> partitionsOf(
            KafkaCall call, Stream<String> topics) {
        return GatewayTopicQueries.leaders(
                        call.caller(), topics.filter(Topic::isValid).distinct().toList())
                .thenApply(cluster -> {
                    Map<KafkaPartition, PartitionLeader> found = new LinkedHashMap<>();
                    for (TopicLeaders topic : cluster.getTopicsList()) {
                        topic.getPartitionsList()
                                .forEach(each ->
                                        found.put(
                                                new KafkaPartition(
                                                        topic.getTopic(), each.getPartition()),
                                                each));
                    }
                    return found;
                });
    }

    static PartitionRef ref(KafkaPartition partition) {
        return PartitionRef.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.number())
                .build();
    }

    /** Returns the results of each topic, in the order of the partitions. */
    static <R> Map<String, List<R>> byTopic(
            Map<KafkaPartition, KafkaAdminOutcome> outcomes,
            BiFunction<Integer, KafkaAdminOutcome, R> result) {
        Map<String, List<R>> topics = new LinkedHashMap<>();
        outcomes.forEach((partition, outcome) ->
                topics.computeIfAbsent(partition.topic(), first -> new ArrayList<>())
                        .add(result.apply(partition.number(), outcome)));
        return topics;
    }
}
