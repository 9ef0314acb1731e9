// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import com.google.common.util.concurrent.RateLimiter;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.PartitionLeader;
import io.taffrail.api.v1.TopicLeaders;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.coordinator.GatewayPeers;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.AuthorizedOperations;
import io.taffrail.kafka.protocol.session.InternalTopics;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.TopicIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Metadata: lists the brokers, topics and partition leaders, and creates a missing topic if both
 * the client and the gateway allow that. A gateway outside of the nodes shows the gateways as
 * brokers, and one of them as the only replica of each partition.
 */
public final class MetadataHandler {
    private static final short FIRST_VERSION_WITH_NULL_NAMES = 12;

    private static final Logger LOG = LoggerFactory.getLogger(MetadataHandler.class);
    private static final RateLimiter HINTS = RateLimiter.create(1.0 / 600);
    private static final RateLimiter INTERNAL_HINTS = RateLimiter.create(1.0 / 600);

    private MetadataHandler() {}

    public static CompletableFuture<MetadataResponseData> answer(
            MetadataRequestData request, KafkaCall call) {
        return AuthorizedOperations.ifAsked(
                request.includeTopicAuthorizedOperations()
                        || request.includeClusterAuthorizedOperations(),
                call,
                find(request, call),
                (allowed, response) -> {
                    if (request.includeClusterAuthorizedOperations()) {
                        response.setClusterAuthorizedOperations(allowed.onCluster());
                    }
                    response.topics().stream()
                            .filter(topic ->
                                    request.includeTopicAuthorizedOperations()
                                            && topic.errorCode() == 0)
                            .forEach(topic ->
                                    topic.setTopicAuthorizedOperations(
                                            allowed.onTopic(topic.name())));
                });
    }

    private static CompletableFuture<MetadataResponseData> find(
            MetadataRequestData request, KafkaCall call) {
        if (request.topics() == null || (request.topics().isEmpty() && call.version() == 0)) {
            return GatewayTopicQueries.names(call.caller())
                    .thenApply(names ->
                            names.stream().filter(name -> !InternalTopics.contains(name)).toList())
                    .thenCompose(names -> describe(call, names))
                    .thenApply(response -> {
                        response.topics()
                                .removeIf(topic -> topic.errorCode() != 0); // deleted meanwhile
                        return response;
                    });
        }
        List<MetadataResponseTopic> refused = new ArrayList<>();
        List<String> names = new ArrayList<>();
        List<MetadataRequestTopic> byId = new ArrayList<>();
        for (MetadataRequestTopic topic : request.topics()) {
            if (!topic.topicId().equals(Uuid.ZERO_UUID) || topic.name() == null) {
                byId.add(topic);
            } else if (InternalTopics.contains(topic.name())) {
                refused.add(refuseInternal(topic.name()));
            } else if (Topic.isValid(topic.name())) {
                names.add(topic.name());
            } else {
                refused.add(failed(topic.name(), Errors.INVALID_TOPIC_EXCEPTION));
            }
        }
        boolean creates = request.allowAutoTopicCreation() && call.session.services.createsTopics();
        return call.each(
                        byId,
                        topic ->
                                TopicIds.find(call, topic.topicId())
                                        .handle((found, thrown) ->
                                                thrown == null
                                                        ? names.add(found.getTopic())
                                                        : refused.add(
                                                                notFound(call, topic, thrown))))
                .thenCompose(resolved -> describe(call, names.stream().distinct().toList()))
                .thenCompose(response ->
                        creates
                                ? createMissing(call, response)
                                : CompletableFuture.completedFuture(response))
                .thenApply(response -> {
                    if (request.allowAutoTopicCreation() && !creates) {
                        hintAtCreation(response, call);
                    }
                    response.topics().addAll(refused);
                    return response;
                });
    }

    private static MetadataResponseTopic refuseInternal(String name) {
        if (INTERNAL_HINTS.tryAcquire()) {
            LOG.warn("a Kafka client asks for topic {}: {}", name, InternalTopics.REASON);
        }
        return failed(name, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    private static void hintAtCreation(MetadataResponseData response, KafkaCall call) {
        for (MetadataResponseTopic topic : response.topics()) {
            if (topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
                    && HINTS.tryAcquire()) {
                LOG.warn(
                        "a Kafka client asks for topic {}, which does not exist. Create it, or set {}",
                        topic.name(),
                        call.peers().areBrokers()
                                ? "kafka.auto.create.topics=true"
                                : "--auto-create-topics");
            }
        }
    }

    private static CompletableFuture<MetadataResponseData> describe(
            KafkaCall call, List<String> names) {
        return GatewayTopicQueries.leaders(call.caller(), names)
                .thenApply(state -> response(names, state, call.peers()));
    }

    private static MetadataResponseData response(
            List<String> names, WatchTopicsResponse state, GatewayPeers peers) {
        KafkaBrokerTopology topology = peers.topology(state);
        MetadataResponseData response =
                new MetadataResponseData()
                        .setClusterId(state.getClusterId())
                        .setControllerId(topology.controller().id());
        Map<String, TopicLeaders> found = new HashMap<>();
        state.getTopicsList().forEach(topic -> found.put(topic.getTopic(), topic));
        Set<String> denied = Set.copyOf(state.getDeniedTopicsList());

        for (String name : names) {
            if (found.containsKey(name)) {
                response.topics().add(topic(found.get(name), topology, peers.areBrokers()));
            } else if (denied.contains(name)) {
                response.topics().add(failed(name, Errors.TOPIC_AUTHORIZATION_FAILED));
            } else {
                response.topics().add(failed(name, Errors.UNKNOWN_TOPIC_OR_PARTITION));
            }
        }
        topology.alive().forEach(node -> response.brokers().add(broker(node)));
        return response;
    }

    private static MetadataResponseBroker broker(KafkaBrokerTopology.Node node) {
        return new MetadataResponseBroker()
                .setNodeId(node.id())
                .setRack(node.rack())
                .setHost(node.address().host())
                .setPort(node.address().port());
    }

    private static MetadataResponseTopic topic(
            TopicLeaders topic, KafkaBrokerTopology topology, boolean areBrokers) {
        MetadataResponseTopic described =
                new MetadataResponseTopic()
                        .setName(topic.getTopic())
                        .setTopicId(TopicIds.toKafka(topic.getTopicId()));
        for (PartitionLeader partition : topic.getPartitionsList()) {
            int standIn = topology.choose(topic.getTopic(), partition.getPartition()).id();
            MetadataResponsePartition shown =
                    areBrokers
                            ? onBrokers(partition, topology, standIn)
                            : new MetadataResponsePartition()
                                    .setLeaderId(standIn)
                                    .setReplicaNodes(List.of(standIn))
                                    .setIsrNodes(List.of(standIn));
            if (!partition.hasLeaderId()) {
                shown.setLeaderId(-1).setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
            }
            described
                    .partitions()
                    .add(
                            shown.setPartitionIndex(partition.getPartition())
                                    .setLeaderEpoch(partition.getLeaderEpoch()));
        }
        return described;
    }

    /**
     * Returns the real replicas. Another broker stands in for a leader that does not serve Kafka's
     * protocol.
     */
    private static MetadataResponsePartition onBrokers(
            PartitionLeader partition, KafkaBrokerTopology topology, int standIn) {
        return new MetadataResponsePartition()
                .setLeaderId(
                        topology.withId(partition.getLeaderId())
                                .map(KafkaBrokerTopology.Node::id)
                                .orElse(standIn))
                .setReplicaNodes(partition.getReplicaIdsList())
                .setIsrNodes(partition.getIsrList())
                .setOfflineReplicas(
                        partition.getReplicaIdsList().stream()
                                .filter(id ->
                                        topology.withId(id).isEmpty()
                                                && !partition.getIsrList().contains(id))
                                .toList());
    }

    private static MetadataResponseTopic failed(String name, Errors error) {
        return new MetadataResponseTopic().setName(name).setErrorCode(error.code());
    }

    private static MetadataResponseTopic notFound(
            KafkaCall call, MetadataRequestTopic byId, Throwable thrown) {
        String name = call.version() >= FIRST_VERSION_WITH_NULL_NAMES ? null : "";
        return failed(name, TopicIds.errorOf(GatewayCallFailures.of(thrown)))
                .setTopicId(byId.topicId());
    }

    /**
     * Creates the unknown topics with the cluster's defaults. Answers with their leaders, because
     * each error that could mean "ask again" fails the first send of some client.
     */
    private static CompletableFuture<MetadataResponseData> createMissing(
            KafkaCall call, MetadataResponseData response) {
        List<MetadataResponseTopic> missing =
                response.topics().stream()
                        .filter(topic ->
                                topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                        .toList();
        return call.each(missing, topic -> create(call, topic))
                .thenCompose(done -> withCreated(call, response));
    }

    private static CompletableFuture<MetadataResponseData> withCreated(
            KafkaCall call, MetadataResponseData response) {
        List<String> created =
                response.topics().stream()
                        .filter(topic -> topic.errorCode() == Errors.LEADER_NOT_AVAILABLE.code())
                        .map(MetadataResponseTopic::name)
                        .toList();
        if (created.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        return GatewayTopicQueries.awaitLeaders(call.caller(), created)
                .thenApply(state -> {
                    MetadataResponseData later = response(created, state, call.peers());
                    for (MetadataResponseTopic topic : later.topics()) {
                        if (topic.errorCode() == Errors.NONE.code()) {
                            response.topics()
                                    .find(topic.name())
                                    .setErrorCode(topic.errorCode())
                                    .setTopicId(topic.topicId())
                                    .setPartitions(topic.partitions());
                        }
                    }
                    for (MetadataResponseBroker broker : later.brokers()) {
                        if (response.brokers().find(broker.nodeId()) == null) {
                            response.brokers().add(broker.duplicate());
                        }
                    }
                    return response;
                });
    }

    private static CompletableFuture<MetadataResponseTopic> create(
            KafkaCall call, MetadataResponseTopic topic) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder().setTopic(topic.name()).build();
        return call.caller()
                .call(AdminServiceGrpc.getCreateTopicMethod(), request)
                .thenApply(created -> Errors.NONE)
                .exceptionally(thrown -> KafkaErrors.ofTopic(GatewayCallFailures.of(thrown)))
                .thenApply(error -> topic.setErrorCode(afterCreation(error).code()));
    }

    private static Errors afterCreation(Errors result) {
        return switch (result) {
            case NONE, TOPIC_ALREADY_EXISTS, REQUEST_TIMED_OUT -> Errors.LEADER_NOT_AVAILABLE;
            default -> result;
        };
    }
}
