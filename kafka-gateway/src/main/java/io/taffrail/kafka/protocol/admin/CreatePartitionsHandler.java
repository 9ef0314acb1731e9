// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreatePartitionsRequest;
import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogFailure;
import io.taffrail.model.config.TopicSetting;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * CreatePartitions: raises the number of partitions of topics. Kafka's request cannot carry consent
 * to reordering, so the gateway gives it, except for a compacted topic.
 */
public final class CreatePartitionsHandler {

    private CreatePartitionsHandler() {}

    public static CompletableFuture<CreatePartitionsResponseData> answer(
            CreatePartitionsRequestData request, KafkaCall call) {
        return call.each(
                        request.topics(),
                        topic ->
                                grow(call, topic, request.validateOnly())
                                        .thenApply(result ->
                                                result.setErrorCode(
                                                        KafkaErrors.heeded(
                                                                result.errorCode(),
                                                                request.timeoutMs()))))
                .thenApply(new CreatePartitionsResponseData()::setResults);
    }

    private static CompletableFuture<CreatePartitionsTopicResult> grow(
            KafkaCall call, CreatePartitionsTopic topic, boolean validateOnly) {
        CreatePartitionsTopicResult result =
                new CreatePartitionsTopicResult().setName(topic.name());
        List<ReplicaAssignment> assignments =
                topic.assignments() == null
                        ? List.of()
                        : topic.assignments().stream()
                                .map(given ->
                                        ReplicaAssignment.newBuilder()
                                                .addAllBrokerIds(given.brokerIds())
                                                .build())
                                .toList();
        if (!assignments.isEmpty() && !call.peers().areBrokers()) {
            return CompletableFuture.completedFuture(
                    result.setErrorCode(Errors.INVALID_REPLICA_ASSIGNMENT.code())
                            .setErrorMessage(CreateTopicsHandler.NO_ASSIGNMENTS));
        }
        CreatePartitionsRequest.Builder request =
                CreatePartitionsRequest.newBuilder()
                        .setTopic(topic.name())
                        .setPartitionCount(topic.count())
                        .addAllAssignments(assignments)
                        .setValidateOnly(validateOnly);
        return GatewayTopicQueries.describe(
                        call.caller(), DescribeTopicRequest.newBuilder().setTopic(topic.name()))
                .thenCompose(found ->
                        call.caller()
                                .call(
                                        AdminServiceGrpc.getCreatePartitionsMethod(),
                                        request.setTopicId(found.getTopicId())
                                                .setAllowReordering(!isCompacted(found))
                                                .build()))
                .handle((added, thrown) -> {
                    if (thrown != null) {
                        return refused(result, GatewayCallFailures.of(thrown));
                    }
                    return added.getPartitionsCount() > 0
                            ? result
                            : result.setErrorCode(Errors.INVALID_PARTITIONS.code())
                                    .setErrorMessage(
                                            "the topic already has "
                                                    + topic.count()
                                                    + " partitions");
                });
    }

    private static boolean isCompacted(TopicDescription topic) {
        return topic.getConfigsList().stream()
                .anyMatch(each ->
                        each.getName().equals(TopicSetting.CLEANUP_POLICY.key())
                                && each.getValue().contains("compact"));
    }

    private static CreatePartitionsTopicResult refused(
            CreatePartitionsTopicResult result, LogFailure failure) {
        if (failure.field().filter("allow_reordering"::equals).isPresent()) {
            return result.setErrorCode(Errors.POLICY_VIOLATION.code())
                    .setErrorMessage(
                            "topic '%s' is compacted. With more partitions most keys move, and their old records are then never replaced or deleted. Copy the records to a new topic, or use 'taffrail topic alter'"
                                    .formatted(result.name()));
        }
        return result.setErrorCode(KafkaErrors.ofTopic(failure).code())
                .setErrorMessage(failure.message());
    }
}
