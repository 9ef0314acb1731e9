// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.coordinator.GatewayPeers;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.InternalTopics;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.TopicIds;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** CreateTopics: creates one topic after the other. */
public final class CreateTopicsHandler {
    static final String NO_ASSIGNMENTS =
            "the brokers that Kafka's clients see are gateways, which hold no replicas; use kafka.listen, or taffrail reassign";
    private static final Logger LOG = LoggerFactory.getLogger(CreateTopicsHandler.class);
    private static final int SAFE_REPLICAS = 3;
    private static final int DEFAULT = -1;
    private static final int MAX_NAME_CHARS = 190;

    private CreateTopicsHandler() {}

    public static CompletableFuture<CreateTopicsResponseData> answer(
            CreateTopicsRequestData request, KafkaCall call) {
        Map<String, List<CreatableTopic>> byName =
                request.topics().stream()
                        .collect(
                                Collectors.groupingBy(
                                        CreatableTopic::name,
                                        LinkedHashMap::new,
                                        Collectors.toList()));
        // These come first, so that no failure follows the creation.
        CompletableFuture<PrincipalRights> rights = GatewayAccessCalls.rights(call.caller());
        return rights.thenCompose(_ -> GatewayTopicQueries.leaders(call.caller(), List.of()))
                .thenCompose(cluster ->
                        call.each(
                                byName.values(),
                                named ->
                                        createOnce(call, cluster, named, request.validateOnly())
                                                .thenApply(result ->
                                                        result.setErrorCode(
                                                                KafkaErrors.heeded(
                                                                        result.errorCode(),
                                                                        request.timeoutMs())))))
                .thenCombine(rights, CreateTopicsHandler::response);
    }

    private static CreateTopicsResponseData response(
            List<CreatableTopicResult> results, PrincipalRights rights) {
        return new CreateTopicsResponseData()
                .setTopics(
                        new CreatableTopicResultCollection(
                                results.stream().map(each -> shown(each, rights)).toList()));
    }

    /** Without DescribeConfigs, Kafka also hides the numbers of partitions and replicas. */
    private static CreatableTopicResult shown(CreatableTopicResult result, PrincipalRights rights) {
        return result.errorCode() != Errors.NONE.code()
                        || rights.allows(
                                Permission.onTopic(Operation.DESCRIBE, result.name()).forSettings())
                ? result
                : result.setConfigs(List.of())
                        .setNumPartitions(-1)
                        .setReplicationFactor((short) -1)
                        .setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }

    private static CompletableFuture<CreatableTopicResult> createOnce(
            KafkaCall call,
            WatchTopicsResponse cluster,
            List<CreatableTopic> named,
            boolean validateOnly) {
        return (named.size() == 1
                        ? create(call, cluster, named.get(0), validateOnly)
                        : refusal(Errors.INVALID_REQUEST, "the request names the topic twice"))
                .thenApply(result -> result.setName(named.get(0).name()));
    }

    private static CompletableFuture<CreatableTopicResult> create(
            KafkaCall call,
            WatchTopicsResponse cluster,
            CreatableTopic topic,
            boolean validateOnly) {
        if (!Topic.isValid(topic.name()) || topic.name().length() > MAX_NAME_CHARS) {
            return refusal(
                    Errors.INVALID_TOPIC_EXCEPTION,
                    "a name has 1 to " + MAX_NAME_CHARS + " characters from a-z A-Z 0-9 . _ -");
        }
        if (InternalTopics.contains(topic.name())) {
            return refusal(Errors.INVALID_TOPIC_EXCEPTION, InternalTopics.REASON);
        }
        if (!topic.assignments().isEmpty() && !call.peers().areBrokers()) {
            return refusal(Errors.INVALID_REPLICA_ASSIGNMENT, NO_ASSIGNMENTS);
        }
        if (!topic.assignments().isEmpty()
                && (topic.numPartitions() != DEFAULT || topic.replicationFactor() != DEFAULT)) {
            return refusal(
                    Errors.INVALID_REQUEST,
                    "set either assignments or the numbers of partitions and replicas");
        }
        List<ReplicaAssignment> assignments = new ArrayList<>();
        for (int number = 0; number < topic.assignments().size(); number++) {
            CreatableReplicaAssignment given = topic.assignments().find(number);
            if (given == null) {
                return refusal(
                        Errors.INVALID_REPLICA_ASSIGNMENT,
                        "partition " + number + " has no assignment");
            }
            assignments.add(
                    ReplicaAssignment.newBuilder().addAllBrokerIds(given.brokerIds()).build());
        }
        if (topic.numPartitions() < 1 && topic.numPartitions() != DEFAULT) {
            return refusal(Errors.INVALID_PARTITIONS, "a topic needs at least one partition");
        }
        if (topic.replicationFactor() < 1 && topic.replicationFactor() != DEFAULT) {
            return refusal(Errors.INVALID_REPLICATION_FACTOR, "a topic needs at least one replica");
        }
        ConfigChange settings = new ConfigChange();
        try {
            for (CreatableTopicConfig config : topic.configs()) {
                settings.set(config.name(), config.value());
            }
        } catch (RefusedException e) {
            return refusal(Errors.INVALID_CONFIG, e.failure().message());
        }
        CreateTopicRequest wish =
                CreateTopicRequest.newBuilder()
                        .setTopic(topic.name())
                        .setPartitionCount(Math.max(0, topic.numPartitions()))
                        .setReplicationFactor(Math.max(0, topic.replicationFactor()))
                        .addAllAssignments(assignments)
                        .setValidateOnly(validateOnly)
                        .build();
        return settings.send(values ->
                        call.caller()
                                .call(
                                        AdminServiceGrpc.getCreateTopicMethod(),
                                        wish.toBuilder().putAllConfigs(values).build()))
                .thenApply(created -> {
                    warnOfFewReplicas(call.peers(), cluster, wish);
                    return result(created.getTopic(), validateOnly);
                })
                .exceptionallyCompose(thrown ->
                        refusal(
                                KafkaErrors.ofTopic(GatewayCallFailures.of(thrown)),
                                GatewayCallFailures.of(thrown).message()));
    }

    /**
     * Warns because tools such as schema registries take at most as many replicas as they see
     * brokers.
     */
    private static void warnOfFewReplicas(
            GatewayPeers peers, WatchTopicsResponse cluster, CreateTopicRequest wish) {
        int seen = peers.topology(cluster).alive().size();
        int safe = Math.min(SAFE_REPLICAS, cluster.getBrokersCount());
        if (!wish.getValidateOnly() && wish.getReplicationFactor() == seen && seen < safe) {
            LOG.warn(
                    "a Kafka client has created topic {} with a replication factor of {}, perhaps because it sees only so many brokers. The cluster has {}. Run 'taffrail topic alter {} --replication-factor {}', and set kafka.listen on all brokers",
                    wish.getTopic(),
                    seen,
                    cluster.getBrokersCount(),
                    wish.getTopic(),
                    safe);
        }
    }

    private static CreatableTopicResult result(TopicDescription topic, boolean validateOnly) {
        return new CreatableTopicResult()
                .setErrorMessage(null)
                .setTopicId(validateOnly ? Uuid.ZERO_UUID : TopicIds.toKafka(topic.getTopicId()))
                .setNumPartitions(topic.getPartitionCount())
                .setReplicationFactor((short) topic.getReplicationFactor())
                .setConfigs(
                        TopicConfigs.show(topic).stream()
                                .map(each ->
                                        new CreatableTopicConfigs()
                                                .setName(each.name())
                                                .setValue(each.value())
                                                .setReadOnly(each.readOnly())
                                                .setConfigSource(each.source()))
                                .toList());
    }

    private static CompletableFuture<CreatableTopicResult> refusal(Errors error, String why) {
        return CompletableFuture.completedFuture(
                new CreatableTopicResult().setErrorCode(error.code()).setErrorMessage(why));
    }
}
