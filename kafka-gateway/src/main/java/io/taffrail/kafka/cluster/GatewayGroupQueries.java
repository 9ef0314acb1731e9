// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.api.v1.ListGroupsResponse;
import io.taffrail.api.v1.PartitionChoice;
import io.taffrail.api.v1.Position;
import io.taffrail.model.LogError;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the cluster about consumer groups and their committed offsets for the Kafka gateway. An
 * answer may need several calls, such as one for each page.
 */
public final class GatewayGroupQueries {
    private static final int PAGE_SIZE = 5_000;

    private GatewayGroupQueries() {}

    /** Returns all groups that the caller may describe. */
    public static CompletableFuture<List<GroupSummary>> list(GatewayCaller caller) {
        ListGroupsRequest.Builder request = ListGroupsRequest.newBuilder().setPageSize(PAGE_SIZE);
        return GatewayPagination.all(
                token ->
                        caller.callPatiently(
                                GroupServiceGrpc.getListGroupsMethod(),
                                request.setPageToken(token).build()),
                ListGroupsResponse::getGroupsList,
                ListGroupsResponse::getNextPageToken);
    }

    /**
     * Returns a group with its members, and without most of its positions. Empty if it does not
     * exist.
     */
    public static CompletableFuture<Optional<DescribeGroupResponse>> describe(
            GatewayCaller caller, String groupId) {
        return page(caller, requestFor(groupId).setPageSize(1));
    }

    /** Returns the state and the lease of a group, which need not exist. */
    public static CompletableFuture<GroupSummary> summary(GatewayCaller caller, String groupId) {
        return page(
                        caller,
                        requestFor(groupId)
                                .setPageSize(1)
                                .setOnly(PartitionChoice.getDefaultInstance()))
                .thenApply(found ->
                        found.map(DescribeGroupResponse::getGroup)
                                .orElseGet(() ->
                                        GroupSummary.newBuilder().setGroupId(groupId).build()));
    }

    /**
     * Positions of a group.
     *
     * @param pending partitions in which a transaction may still move them
     * @param addedLater partitions without one that are newer than the group (G7)
     */
    public record Positions(
            List<GroupPosition> committed,
            Set<KafkaPartition> pending,
            Set<KafkaPartition> addedLater) {
        public static final Positions NONE = new Positions(List.of(), Set.of(), Set.of());
    }

    /**
     * Returns the positions of a group, which need not exist.
     *
     * @param only partitions that are wanted; the result may have others
     * @param isStable whether the pending ones must be known (K8)
     */
    public static CompletableFuture<Positions> positions(
            GatewayCaller caller,
            String groupId,
            Optional<Set<KafkaPartition>> only,
            boolean isStable) {
        DescribeGroupRequest.Builder request = requestFor(groupId).setPageSize(PAGE_SIZE);
        only.ifPresent(wanted -> {
            PartitionChoice.Builder choice = request.getOnlyBuilder();
            wanted.forEach(each ->
                    choice.addPartitionsBuilder()
                            .setTopic(each.topic())
                            .setPartition(each.number()));
        });
        return GatewayPagination.all(
                        token ->
                                page(
                                                caller,
                                                request.setPageToken(token)
                                                        .setConfirmed(isStable && token.isEmpty()))
                                        .thenApply(found ->
                                                found.orElse(
                                                        DescribeGroupResponse
                                                                .getDefaultInstance())),
                        page -> List.of(page),
                        DescribeGroupResponse::getNextPageToken)
                .thenApply(pages -> positionsIn(pages, isStable));
    }

    private static Positions positionsIn(List<DescribeGroupResponse> pages, boolean isStable) {
        Positions all = new Positions(new ArrayList<>(), new HashSet<>(), new HashSet<>());
        for (DescribeGroupResponse page : pages) {
            if (isStable) {
                page.getPendingList().forEach(each -> all.pending.add(partitionOf(each)));
            }
            for (GroupPartition each : page.getPartitionsList()) {
                if (each.getPosition().hasPosition()) {
                    all.committed.add(
                            each.getPosition().toBuilder().setPosition(toReadFrom(each)).build());
                } else if (each.getAddedLater()) {
                    all.addedLater.add(partitionOf(each.getPosition()));
                }
            }
        }
        return all;
    }

    private static KafkaPartition partitionOf(GroupPosition position) {
        return new KafkaPartition(position.getTopic(), position.getPartition());
    }

    /**
     * Lowers a position whose records were lost. librdkafka does not compare a committed position
     * with the log, so it would skip the records that have those offsets now.
     */
    private static Position toReadFrom(GroupPartition partition) {
        Position checked = partition.getPosition().getPosition();
        Position sent =
                partition.hasVerbatimPosition()
                        ? partition.getVerbatimPosition()
                        : withoutEpoch(checked);
        if (sent.getOffset() != checked.getOffset()) {
            return sent; // outside of the log
        }
        if (partition.hasResumePosition()) {
            return withoutEpoch(partition.getResumePosition());
        }
        // Sarama repeats the epoch that it gets here with all later offsets, which then look
        // truncated.
        return sent.equals(checked) ? sent : withoutEpoch(sent);
    }

    private static Position withoutEpoch(Position position) {
        return position.toBuilder().clearLeaderEpoch().build();
    }

    private static DescribeGroupRequest.Builder requestFor(String groupId) {
        return DescribeGroupRequest.newBuilder().setGroupId(groupId).setSkipLag(true);
    }

    private static CompletableFuture<Optional<DescribeGroupResponse>> page(
            GatewayCaller caller, DescribeGroupRequest.Builder request) {
        return caller.callPatiently(GroupServiceGrpc.getDescribeGroupMethod(), request.build())
                .thenApply(Optional::of)
                .exceptionallyCompose(thrown ->
                        GatewayCallFailures.of(thrown).error() == LogError.UNKNOWN_GROUP
                                ? CompletableFuture.completedFuture(Optional.empty())
                                : CompletableFuture.failedFuture(thrown));
    }
}
