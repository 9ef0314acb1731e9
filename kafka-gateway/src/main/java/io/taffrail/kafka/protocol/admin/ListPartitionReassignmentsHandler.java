// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.api.v1.ReassignmentStatus;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;

/** ListPartitionReassignments: the moves in progress, with the ids of the cluster's brokers. */
public final class ListPartitionReassignmentsHandler {
    private ListPartitionReassignmentsHandler() {}

    public static CompletableFuture<ListPartitionReassignmentsResponseData> answer(
            ListPartitionReassignmentsRequestData request, KafkaCall call) {
        ListPartitionReassignmentsResponseData response =
                new ListPartitionReassignmentsResponseData().setErrorMessage(null);
        return GatewayTopicQueries.reassignments(call.caller())
                .thenApply(moves -> response.setTopics(byTopic(request, moves)))
                .exceptionally(thrown ->
                        response.setErrorCode(
                                        KafkaErrors.ofCluster(GatewayCallFailures.of(thrown))
                                                .code())
                                .setErrorMessage(GatewayCallFailures.of(thrown).message()));
    }

    private static List<OngoingTopicReassignment> byTopic(
            ListPartitionReassignmentsRequestData request, List<ReassignmentStatus> moves) {
        Set<KafkaPartition> named = new HashSet<>();
        if (request.topics() != null) {
            for (ListPartitionReassignmentsTopics topic : request.topics()) {
                topic.partitionIndexes()
                        .forEach(number -> named.add(new KafkaPartition(topic.name(), number)));
            }
        }
        Map<String, OngoingTopicReassignment> topics = new LinkedHashMap<>();
        for (ReassignmentStatus move : moves) {
            KafkaPartition partition =
                    new KafkaPartition(
                            move.getPartition().getTopic(), move.getPartition().getPartition());
            if (request.topics() == null || named.contains(partition)) {
                topics.computeIfAbsent(partition.topic(), new OngoingTopicReassignment()::setName)
                        .partitions()
                        .add(ongoing(move));
            }
        }
        return List.copyOf(topics.values());
    }

    private static OngoingPartitionReassignment ongoing(ReassignmentStatus move) {
        return new OngoingPartitionReassignment()
                .setPartitionIndex(move.getPartition().getPartition())
                .setReplicas(move.getBrokerIdsList())
                .setAddingReplicas(move.getAddingBrokerIdsList())
                .setRemovingReplicas(move.getRemovingBrokerIdsList());
    }
}
