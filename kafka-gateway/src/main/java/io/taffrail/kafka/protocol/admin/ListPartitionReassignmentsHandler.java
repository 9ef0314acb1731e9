// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.api.v1.ReassignmentStatus;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Partition;
import io.taffrail.kafka.cluster.Topics;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.Call;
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
            ListPartitionReassignmentsRequestData request, Call call) {
        ListPartitionReassignmentsResponseData response =
                new ListPartitionReassignmentsResponseData().setErrorMessage(null);
        return Topics.reassignments(call.caller())
                .thenApply(moves -> response.setTopics(byTopic(request, moves)))
                .exceptionally(thrown ->
                        response.setErrorCode(KafkaErrors.ofCluster(Failures.of(thrown)).code())
                                .setErrorMessage(Failures.of(thrown).message()));
    }

    private static List<OngoingTopicReassignment> byTopic(
            ListPartitionReassignmentsRequestData request, List<ReassignmentStatus> moves) {
        Set<Partition> named = new HashSet<>();
        if (request.topics() != null) {
            for (ListPartitionReassignmentsTopics topic : request.topics()) {
                topic.partitionIndexes()
                        .forEach(number -> named.add(new Partition(topic.name(), number)));
            }
        }
        Map<String, OngoingTopicReassignment> topics = new LinkedHashMap<>();
        for (ReassignmentStatus move : moves) {
            Partition partition =
                    new Partition(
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
