// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import com.google.common.collect.Lists;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CancelReassignment;
import io.taffrail.api.v1.PartitionLeader;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReassignmentStatus;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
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
    private final KafkaCall call;

    /** Brokers for each partition, or empty to cancel its move. */
    private final Map<KafkaPartition, Optional<List<Integer>>> targets = new LinkedHashMap<>();

    private final Map<KafkaPartition, KafkaAdminOutcome> outcomes = new LinkedHashMap<>();

    private AlterReassignmentsHandler(KafkaCall call) {
        this.call = call;
    }

    public static CompletableFuture<AlterPartitionReassignmentsResponseData> answer(
            AlterPartitionReassignmentsRequestData request, KafkaCall call) {
        AlterReassignmentsHandler handler = new AlterReassignmentsHandler(call);
        for (var topic : request.topics()) {
            for (var each : topic.partitions()) {
                handler.targets.put(
                        new KafkaPartition(topic.name(), each.partitionIndex()),
                        Optional.ofNullable(each.replicas()));
            }
        }
        return KafkaAdminOutcome.of(handler.run()).thenApply(handler::response);
    }

    private CompletableFuture<?> run() {
        return KafkaReplicaAdminSteps.requireAllowed(call)
                .thenCompose(allowed ->
                        KafkaReplicaAdminSteps.partitionsOf(
                                call, targets.keySet().stream().map(KafkaPartition::topic)))
                .thenCombine(
                        GatewayTopicQueries.reassignments(call.caller()), this::refuseImpossible)
                .thenCompose(possible ->
                        call.each(
                                Lists.partition(
                                        possible, KafkaReplicaAdminSteps.PARTITIONS_IN_A_CALL),
                                this::send));
    }

    /**
     * Returns the other partitions. The cluster would refuse all of a call for one invalid list.
     */
    private List<KafkaPartition> refuseImpossible(
            Map<KafkaPartition, PartitionLeader> known, List<ReassignmentStatus> moves) {
        Set<KafkaPartition> moving =
                moves.stream()
                        .map(each ->
                                new KafkaPartition(
                                        each.getPartition().getTopic(),
                                        each.getPartition().getPartition()))
                        .collect(Collectors.toSet());
        targets.forEach((partition, target) -> {
            if (!known.containsKey(partition)) {
                outcomes.put(partition, KafkaReplicaAdminSteps.UNKNOWN);
            } else if (target.isEmpty() && !moving.contains(partition)) {
                outcomes.put(
                        partition,
                        new KafkaAdminOutcome(
                                Errors.NO_REASSIGNMENT_IN_PROGRESS, "the partition is not moving"));
            } else if (target.filter(AlterReassignmentsHandler::isInvalid).isPresent()) {
                outcomes.put(
                        partition,
                        new KafkaAdminOutcome(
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

    private CompletableFuture<Void> send(List<KafkaPartition> partitions) {
        ReassignPartitionsRequest.Builder request = ReassignPartitionsRequest.newBuilder();
        for (KafkaPartition partition : partitions) {
            PartitionReassignment.Builder move =
                    request.addReassignmentsBuilder()
                            .setPartition(KafkaReplicaAdminSteps.ref(partition));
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
                                        ? refusal(
                                                GatewayCallFailures.of(
                                                        response.getResults(i).getError()))
                                        : KafkaAdminOutcome.DONE);
                    }
                });
    }

    private static KafkaAdminOutcome refusal(LogFailure why) {
        return switch (why.error()) {
            case INVALID_CONFIG, INVALID_ARGUMENT, UNKNOWN_BROKER ->
                    new KafkaAdminOutcome(Errors.INVALID_REPLICA_ASSIGNMENT, why.message());
            default -> KafkaAdminOutcome.of(why);
        };
    }

    private AlterPartitionReassignmentsResponseData response(KafkaAdminOutcome whole) {
        targets.keySet().forEach(partition -> outcomes.putIfAbsent(partition, whole));
        AlterPartitionReassignmentsResponseData response =
                new AlterPartitionReassignmentsResponseData()
                        .setErrorCode(whole.code())
                        .setErrorMessage(whole.message());
        KafkaReplicaAdminSteps.byTopic(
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
