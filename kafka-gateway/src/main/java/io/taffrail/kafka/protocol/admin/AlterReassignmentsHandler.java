// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import com.google.common.collect.Lists;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CancelReassignment;
import io.taffrail.api.v1.PartitionLeader;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReassignmentStatus;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Partition;
import io.taffrail.kafka.cluster.Topics;
import io.taffrail.kafka.protocol.session.Call;
import io.taffrail.kafka.protocol.session.Outcome;
import io.taffrail.model.LogFailure;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * AlterPartitionReassignments: starts and cancels moves of replicas. For the connection's thread.
 */
public final class AlterReassignmentsHandler {
    private final Call call;

    /** Brokers for each partition, or empty to cancel its move. */
    private final Map<Partition, Optional<List<Integer>>> targets = new LinkedHashMap<>();

    private final Map<Partition, Outcome> outcomes = new LinkedHashMap<>();

    private AlterReassignmentsHandler(Call call) {
        this.call = call;
    }

    public static CompletableFuture<AlterPartitionReassignmentsResponseData> answer(
            AlterPartitionReassignmentsRequestData request, Call call) {
        AlterReassignmentsHandler handler = new AlterReassignmentsHandler(call);
        for (var topic : request.topics()) {
            for (var each : topic.partitions()) {
                handler.targets.put(
                        new Partition(topic.name(), each.partitionIndex()),
                        Optional.ofNullable(each.replicas()));
            }
        }
        return Outcome.of(handler.run()).thenApply(handler::response);
    }

    private CompletableFuture<?> run() {
        return ReplicaChanges.requireAllowed(call)
                .thenCompose(allowed ->
                        ReplicaChanges.partitionsOf(
                                call, targets.keySet().stream().map(Partition::topic)))
                .thenCombine(Topics.reassignments(call.caller()), this::refuseImpossible)
                .thenCompose(possible ->
                        call.each(
                                Lists.partition(possible, ReplicaChanges.PARTITIONS_IN_A_CALL),
                                this::send));
    }

    /**
     * Returns the other partitions. The cluster would refuse all of a call for one invalid list.
     */
    private List<Partition> refuseImpossible(
            Map<Partition, PartitionLeader> known, List<ReassignmentStatus> moves) {
        Set<Partition> moving =
                moves.stream()
                        .map(each ->
                                new Partition(
                                        each.getPartition().getTopic(),
                                        each.getPartition().getPartition()))
                        .collect(Collectors.toSet());
        targets.forEach((partition, target) -> {
            if (!known.containsKey(partition)) {
                outcomes.put(partition, ReplicaChanges.UNKNOWN);
            } else if (target.isEmpty() && !moving.contains(partition)) {
                outcomes.put(
                        partition,
                        new Outcome(
                                Errors.NO_REASSIGNMENT_IN_PROGRESS, "the partition is not moving"));
            } else if (target.filter(AlterReassignmentsHandler::isInvalid).isPresent()) {
                outcomes.put(
                        partition,
                        new Outcome(
                                Errors.INVALID_REPLICA_ASSIGNMENT,
                                "the replicas must be at least one broker, and none twice"));
            }
        });
        return targets.keySet().stream()
                .filter(partition -> !outcomes.containsKey(partition))
                .toList();
    }

    private static boolean isInvalid(List<Integer> brokers) {
        return brokers.isEmpty()
                || brokers.stream().filter(id -> id >= 0).distinct().count() < brokers.size();
    }

    private CompletableFuture<Void> send(List<Partition> partitions) {
        ReassignPartitionsRequest.Builder request = ReassignPartitionsRequest.newBuilder();
        for (Partition partition : partitions) {
            PartitionReassignment.Builder move =
                    request.addReassignmentsBuilder().setPartition(ReplicaChanges.ref(partition));
            targets.get(partition)
                    .ifPresentOrElse(
                            brokers -> move.getTargetBuilder().addAllBrokerIds(brokers),
                            () -> move.setCancel(CancelReassignment.getDefaultInstance()));
        }
        return call.caller()
                .call(AdminServiceGrpc.getReassignPartitionsMethod(), request.build())
                .thenAccept(response -> {
                    for (int i = 0; i < partitions.size(); i++) {
                        outcomes.put(
                                partitions.get(i),
                                response.getResults(i).hasError()
                                        ? refusal(Failures.of(response.getResults(i).getError()))
                                        : Outcome.DONE);
                    }
                });
    }

    private static Outcome refusal(LogFailure why) {
        return switch (why.error()) {
            case INVALID_CONFIG, INVALID_ARGUMENT, UNKNOWN_BROKER ->
                    new Outcome(Errors.INVALID_REPLICA_ASSIGNMENT, why.message());
            default -> Outcome.of(why);
        };
    }

    private AlterPartitionReassignmentsResponseData response(Outcome whole) {
        targets.keySet().forEach(partition -> outcomes.putIfAbsent(partition, whole));
        AlterPartitionReassignmentsResponseData response =
                new AlterPartitionReassignmentsResponseData()
                        .setErrorCode(whole.code())
                        .setErrorMessage(whole.message());
        ReplicaChanges.byTopic(
                        outcomes,
                        (number, each) ->
                                new ReassignablePartitionResponse()
                                        .setPartitionIndex(number)
                                        .setErrorCode(each.code())
                                        .setErrorMessage(each.message()))
                .forEach((topic, results) ->
                        response.responses()
                                .add(
                                        new ReassignableTopicResponse()
                                                .setName(topic)
                                                .setPartitions(results)));
        return response;
    }
}
