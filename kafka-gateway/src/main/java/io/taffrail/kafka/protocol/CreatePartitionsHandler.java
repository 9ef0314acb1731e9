// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreatePartitionsRequest;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.kafka.cluster.Failures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** CreatePartitions: raises the number of partitions of topics. */
final class CreatePartitionsHandler {

    private CreatePartitionsHandler() {}

    static CompletableFuture<CreatePartitionsResponseData> answer(
            CreatePartitionsRequestData request, Call call) {
        return call.each(request.topics(), topic -> grow(call, topic, request.validateOnly()))
                .thenApply(new CreatePartitionsResponseData()::setResults);
    }

    private static CompletableFuture<CreatePartitionsTopicResult> grow(
            Call call, CreatePartitionsTopic topic, boolean validateOnly) {
        CreatePartitionsTopicResult result =
                new CreatePartitionsTopicResult().setName(topic.name());
        List<ReplicaAssignment> assignments =
                topic.assignments() == null
                        ? List.of()
                        : topic.assignments().stream()
                                .map(
                                        given ->
                                                ReplicaAssignment.newBuilder()
                                                        .addAllBrokerIds(given.brokerIds())
                                                        .build())
                                .toList();
        if (!assignments.isEmpty() && !call.peers().areBrokers()) {
            return CompletableFuture.completedFuture(
                    result.setErrorCode(Errors.INVALID_REPLICA_ASSIGNMENT.code())
                            .setErrorMessage(CreateTopicsHandler.NO_ASSIGNMENTS));
        }
        return call.caller()
                .call(
                        AdminServiceGrpc.getCreatePartitionsMethod(),
                        CreatePartitionsRequest.newBuilder()
                                .setTopic(topic.name())
                                .setPartitionCount(topic.count())
                                .addAllAssignments(assignments)
                                .setValidateOnly(validateOnly)
                                .build())
                .handle(
                        (added, thrown) -> {
                            if (thrown != null) {
                                return result.setErrorCode(
                                                KafkaErrors.ofTopic(Failures.of(thrown)).code())
                                        .setErrorMessage(Failures.of(thrown).message());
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
}
