// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.protocol.session.ApiVersionsHandler;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogError;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Settings of a broker under Kafka's names: the defaults for topics, and what tools need to
 * recognise it.
 */
final class BrokerConfigs {
    private static final Map<String, String> NAMES =
            Map.ofEntries(
                    Map.entry("cleanup.policy", "log.cleanup.policy"),
                    Map.entry("compression.type", "compression.type"),
                    Map.entry("delete.retention.ms", "log.cleaner.delete.retention.ms"),
                    Map.entry("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"),
                    Map.entry("max.message.bytes", "message.max.bytes"),
                    Map.entry(
                            "message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"),
                    Map.entry("message.timestamp.type", "log.message.timestamp.type"),
                    Map.entry("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"),
                    Map.entry("min.insync.replicas", "min.insync.replicas"),
                    Map.entry("retention.bytes", "log.retention.bytes"),
                    Map.entry("retention.ms", "log.retention.ms"),
                    Map.entry("segment.bytes", "log.segment.bytes"),
                    Map.entry("segment.ms", "log.roll.ms"),
                    Map.entry("unclean.leader.election.enable", "unclean.leader.election.enable"));

    private BrokerConfigs() {}

    /** Leaves out the defaults if the caller may not describe the cluster and its settings. */
    static CompletableFuture<List<TopicConfigs.Shown>> describe(KafkaCall call, String brokerId) {
        return GatewayAccessCalls.has(
                        call.caller(), Permission.onCluster(Operation.DESCRIBE).forSettings())
                .thenCompose(isAllowed ->
                        isAllowed
                                ? call.caller()
                                        .call(
                                                AdminServiceGrpc.getDescribeClusterMethod(),
                                                DescribeClusterRequest.newBuilder()
                                                        .setIncludeDefaults(true)
                                                        .build())
                                : completedFuture(DescribeClusterResponse.getDefaultInstance()))
                .exceptionallyCompose(thrown ->
                        GatewayCallFailures.of(thrown).error() == LogError.ACCESS_DENIED
                                ? completedFuture(DescribeClusterResponse.getDefaultInstance())
                                : failedFuture(thrown))
                .thenApply(cluster -> show(call, brokerId, cluster));
    }

    private static List<TopicConfigs.Shown> show(
            KafkaCall call, String brokerId, DescribeClusterResponse cluster) {
        Map<String, Object> values = new TreeMap<>();
        values.put("auto.create.topics.enable", call.session.services.createsTopics());
        values.put("broker.id", brokerId);
        values.put("node.id", brokerId);
        values.put("delete.topic.enable", true);
        values.put("inter.broker.protocol.version", ApiVersionsHandler.KAFKA_VERSION);
        if (cluster.hasDefaultTopic()) {
            values.put("num.partitions", cluster.getDefaultTopic().getPartitionCount());
            values.put(
                    "default.replication.factor", cluster.getDefaultTopic().getReplicationFactor());
            for (TopicConfigs.Shown each : TopicConfigs.show(cluster.getDefaultTopic())) {
                if (NAMES.containsKey(each.name())) {
                    values.put(NAMES.get(each.name()), each.value());
                }
            }
        }
        return values.entrySet().stream()
                .map(each ->
                        new TopicConfigs.Shown(
                                each.getKey(),
                                each.getValue().toString(),
                                true,
                                TopicConfigs.SET_ON_BROKER,
                                null))
                .toList();
    }
}
