// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.api.v1.AcceptLossRequest;
import io.taffrail.api.v1.AcceptLossResult;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.BrokerBytes;
import io.taffrail.api.v1.CancelReassignment;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectLeadersResult;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.ListReassignmentsRequest;
import io.taffrail.api.v1.ListReassignmentsResponse;
import io.taffrail.api.v1.LostRange;
import io.taffrail.api.v1.PlanReassignmentRequest;
import io.taffrail.api.v1.PlanReassignmentResponse;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReassignPartitionsResponse;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.Election;
import io.taffrail.client.admin.ElectionResult;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.ReassignmentPlan;
import io.taffrail.client.admin.ReassignmentResult;
import io.taffrail.client.admin.ReassignmentStatus;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.RetryingCall;
import io.taffrail.client.connection.RpcFailure;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Admin calls that change the replicas and the leaders of partitions. They can be repeated without
 * harm.
 */
public final class ReassignmentCalls {
    private final ClusterConnection connection;

    ReassignmentCalls(ClusterConnection connection) {
        this.connection = connection;
    }

    public CompletableFuture<Map<PartitionRef, AdminReply<ReassignmentResult>>> reassign(
            List<PartitionReassignment> wanted, OptionalLong throttle, boolean validateOnly) {
        ReassignPartitionsRequest.Builder request =
                ReassignPartitionsRequest.newBuilder().setValidateOnly(validateOnly);
        throttle.ifPresent(request::setThrottleBytesPerSecond);
        wanted.forEach(reassignment -> request.addReassignments(message(reassignment)));
        return RetryingCall.read(
                        connection,
                        AdminServiceGrpc.getReassignPartitionsMethod(),
                        request.build(),
                        "cannot reassign partitions")
                .thenApply(answer -> results(wanted, answer));
    }

    private static io.taffrail.api.v1.PartitionReassignment message(
            PartitionReassignment reassignment) {
        var message =
                io.taffrail.api.v1.PartitionReassignment.newBuilder()
                        .setPartition(PartitionRefTranslator.message(reassignment.partition()));
        reassignment
                .target()
                .ifPresentOrElse(
                        brokerIds ->
                                message.setTarget(
                                        ReplicaAssignment.newBuilder().addAllBrokerIds(brokerIds)),
                        () -> message.setCancel(CancelReassignment.getDefaultInstance()));
        return message.build();
    }

    private Map<PartitionRef, AdminReply<ReassignmentResult>> results(
            List<PartitionReassignment> asked, ReassignPartitionsResponse answer) {
        Map<PartitionRef, AdminReply<ReassignmentResult>> results = new LinkedHashMap<>();
        for (int n = 0; n < Math.min(asked.size(), answer.getResultsCount()); n++) {
            PartitionRef partition = asked.get(n).partition();
            results.put(
                    partition,
                    AdminReply.of(answer.getResults(n), result -> result(partition, result)));
        }
        return results;
    }

    private ReassignmentResult result(
            PartitionRef partition, io.taffrail.api.v1.ReassignmentResult result) {
        return new ReassignmentResult(
                result.hasStatus()
                        ? Optional.of(PartitionRefTranslator.status(result.getStatus()))
                        : Optional.empty(),
                result.hasError()
                        ? Optional.of(refusal(result.getError(), "cannot reassign " + partition))
                        : Optional.empty());
    }

    private TaffrailException refusal(com.google.rpc.Status error, String what) {
        return RpcFailure.of(error, connection.door()).toException(what);
    }

    public CompletableFuture<AdminReply<ReassignmentPlan>> plan(Set<String> topics) {
        return RetryingCall.read(
                        connection,
                        AdminServiceGrpc.getPlanReassignmentMethod(),
                        PlanReassignmentRequest.newBuilder().addAllTopics(topics).build(),
                        "cannot plan reassignments")
                .thenApply(answer -> new AdminReply<>(answer, plan(answer)));
    }

    CompletableFuture<ReassignmentPlan> planFactor(String topic, int replicationFactor) {
        String what = "cannot change the replication factor of '" + topic + "'";
        return RetryingCall.read(
                        connection,
                        AdminServiceGrpc.getPlanReassignmentMethod(),
                        PlanReassignmentRequest.newBuilder()
                                .addTopics(topic)
                                .setReplicationFactor(replicationFactor)
                                .build(),
                        what)
                .thenApply(answer -> {
                    NodeVersionCheck.require(
                            answer.hasReplicationFactor(), "the replication factor");
                    return plan(answer);
                });
    }

    private static ReassignmentPlan plan(PlanReassignmentResponse answer) {
        return new ReassignmentPlan(
                answer.getReassignmentsList().stream().map(ReassignmentCalls::proposal).toList(),
                answer.getMovedReplicaCount(),
                answer.getBrokersList().stream().map(ReassignmentCalls::bytes).toList(),
                answer.getWarningsList());
    }

    private static ReassignmentPlan.BrokerBytes bytes(BrokerBytes broker) {
        return new ReassignmentPlan.BrokerBytes(
                broker.getBrokerId(),
                broker.getBeforeBytes(),
                broker.getAfterBytes(),
                broker.getIncomingBytes());
    }

    private static PartitionReassignment proposal(
            io.taffrail.api.v1.PartitionReassignment proposal) {
        return PartitionReassignment.to(
                PartitionRefTranslator.partition(proposal.getPartition()),
                proposal.getTarget().getBrokerIdsList());
    }

    public CompletableFuture<List<AdminReply<ReassignmentStatus>>> list(String topic) {
        return AdminPagination.all(
                        token ->
                                RetryingCall.read(
                                        connection,
                                        AdminServiceGrpc.getListReassignmentsMethod(),
                                        ListReassignmentsRequest.newBuilder()
                                                .setTopic(topic)
                                                .setPageToken(token)
                                                .build(),
                                        "cannot list reassignments"),
                        ListReassignmentsResponse::getNextPageToken)
                .thenApply(pages ->
                        AdminPagination.join(
                                pages, ListReassignmentsResponse::getReassignmentsList))
                .thenApply(all -> AdminReply.each(all, PartitionRefTranslator::status));
    }

    public CompletableFuture<List<AdminReply<ElectionResult>>> elect(Election election) {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder()
                        .setElectionType(
                                switch (election.type()) {
                                    case CLEAN -> ElectionType.ELECTION_TYPE_CLEAN;
                                    case UNCLEAN -> ElectionType.ELECTION_TYPE_UNCLEAN;
                                });
        election.leaderId().ifPresent(request::setLeaderId);
        election.partitions()
                .forEach(partition ->
                        request.addPartitions(PartitionRefTranslator.message(partition)));
        return RetryingCall.read(
                        connection,
                        AdminServiceGrpc.getElectLeadersMethod(),
                        request.build(),
                        "cannot elect leaders")
                .thenApply(answer -> AdminReply.each(answer.getResultsList(), this::elected));
    }

    private ElectionResult elected(ElectLeadersResult result) {
        PartitionRef partition = PartitionRefTranslator.partition(result.getPartition());
        return new ElectionResult(
                partition,
                result.hasLeaderId() ? OptionalInt.of(result.getLeaderId()) : OptionalInt.empty(),
                result.getLeaderEpoch(),
                result.getChanged(),
                result.hasError()
                        ? Optional.of(
                                refusal(result.getError(), "cannot elect a leader of " + partition))
                        : Optional.empty());
    }

    /**
     * Accepts the loss of records. Is not repeated after a timeout, because a second answer would
     * lack the offsets.
     *
     * @param topic empty for all topics
     * @param partitions empty for all partitions
     */
    public CompletableFuture<AcceptedLosses> acceptLoss(
            Optional<String> topic, List<Integer> partitions, boolean validateOnly) {
        AcceptLossRequest request =
                AcceptLossRequest.newBuilder()
                        .setTopic(topic.orElse(""))
                        .setAllTopics(topic.isEmpty())
                        .addAllPartitions(partitions)
                        .setValidateOnly(validateOnly)
                        .build();
        return RetryingCall.ask(
                        connection,
                        AdminServiceGrpc.getAcceptLossMethod(),
                        request,
                        validateOnly,
                        "cannot accept the loss")
                .thenApply(answer ->
                        new AcceptedLosses(
                                AdminReply.each(answer.getResultsList(), this::accepted),
                                answer.getRemainingCount()));
    }

    private AcceptedLosses.Result accepted(AcceptLossResult result) {
        PartitionRef partition = PartitionRefTranslator.partition(result.getPartition());
        return new AcceptedLosses.Result(
                partition,
                result.getCause()
                        .name()
                        .replace("LOSS_CAUSE_", "")
                        .replace('_', ' ')
                        .toLowerCase(Locale.ROOT),
                result.hasLeaderId() ? OptionalInt.of(result.getLeaderId()) : OptionalInt.empty(),
                result.getRangesList().stream().map(ReassignmentCalls::range).toList(),
                result.hasError()
                        ? Optional.of(refusal(result.getError(), partition + " does not work yet"))
                        : Optional.empty());
    }

    private static AcceptedLosses.Range range(LostRange range) {
        return new AcceptedLosses.Range(
                range.getFromOffset(),
                range.hasEndOffset() ? OptionalLong.of(range.getEndOffset()) : OptionalLong.empty(),
                range.getKeptPath());
    }
}
