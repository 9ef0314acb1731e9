// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.model.RefusedException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResultCollection;
import org.apache.kafka.common.protocol.Errors;

/** CreateTopics: creates one topic after the other. */
final class CreateTopicsHandler {
    static final String NO_ASSIGNMENTS =
            "the brokers that Kafka's clients see are gateways, which hold no replicas; use taffrail reassign";
    private static final int DEFAULT = -1;
    private static final int MAX_NAME_CHARS = 190;

    private CreateTopicsHandler() {}

    static CompletableFuture<CreateTopicsResponseData> answer(
            CreateTopicsRequestData request, Call call) {
        return call.each(
                        request.topics(),
                        topic ->
                                create(call, topic, request.validateOnly())
                                        .thenApply(result -> result.setName(topic.name())))
                .thenApply(
                        results ->
                                new CreateTopicsResponseData()
                                        .setTopics(new CreatableTopicResultCollection(results)));
    }

    private static CompletableFuture<CreatableTopicResult> create(
            Call call, CreatableTopic topic, boolean validateOnly) {
        if (!Topic.isValid(topic.name()) || topic.name().length() > MAX_NAME_CHARS) {
            return refusal(
                    Errors.INVALID_TOPIC_EXCEPTION,
                    "a name has 1 to " + MAX_NAME_CHARS + " characters from a-z A-Z 0-9 . _ -");
        }
        if (!topic.assignments().isEmpty()) {
            return refusal(Errors.INVALID_REPLICA_ASSIGNMENT, NO_ASSIGNMENTS);
        }
        if (topic.numPartitions() < 1 && topic.numPartitions() != DEFAULT) {
            return refusal(Errors.INVALID_PARTITIONS, "a topic needs at least one partition");
        }
        if (topic.replicationFactor() < 1 && topic.replicationFactor() != DEFAULT) {
            return refusal(Errors.INVALID_REPLICATION_FACTOR, "a topic needs at least one replica");
        }
        Map<String, String> settings = new HashMap<>();
        try {
            for (CreatableTopicConfig config : topic.configs()) {
                TopicConfigs.put(settings, config.name(), config.value());
            }
        } catch (RefusedException e) {
            return refusal(Errors.INVALID_CONFIG, e.failure().message());
        }
        CreateTopicRequest wish =
                CreateTopicRequest.newBuilder()
                        .setTopic(topic.name())
                        .setPartitionCount(Math.max(0, topic.numPartitions()))
                        .setReplicationFactor(Math.max(0, topic.replicationFactor()))
                        .putAllConfigs(settings)
                        .setValidateOnly(validateOnly)
                        .build();
        return call.caller()
                .call(AdminServiceGrpc.getCreateTopicMethod(), wish)
                .thenApply(created -> result(created.getTopic(), validateOnly))
                .exceptionallyCompose(
                        thrown ->
                                refusal(
                                        KafkaErrors.ofTopic(Failures.of(thrown)),
                                        Failures.of(thrown).message()));
    }

    private static CreatableTopicResult result(TopicDescription topic, boolean validateOnly) {
        return new CreatableTopicResult()
                .setErrorMessage(null)
                .setTopicId(validateOnly ? Uuid.ZERO_UUID : TopicIds.toKafka(topic.getTopicId()))
                .setNumPartitions(topic.getPartitionCount())
                .setReplicationFactor((short) topic.getReplicationFactor())
                .setConfigs(
                        TopicConfigs.show(topic).stream()
                                .map(
                                        each ->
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
