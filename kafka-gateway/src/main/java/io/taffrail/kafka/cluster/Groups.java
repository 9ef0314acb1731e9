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
import io.taffrail.api.v1.Position;
import io.taffrail.model.LogError;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Questions about groups that need several calls. */
public final class Groups {
    private static final int PAGE_SIZE = 5_000;

    private Groups() {}

    /** Returns all groups that the caller may describe. */
    public static CompletableFuture<List<GroupSummary>> list(Caller caller) {
        ListGroupsRequest.Builder request = ListGroupsRequest.newBuilder().setPageSize(PAGE_SIZE);
        return Pages.all(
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
            Caller caller, String groupId) {
        return page(caller, groupId, 1, "");
    }

    /** Returns all committed positions of a group, which need not exist. */
    public static CompletableFuture<List<GroupPosition>> positions(Caller caller, String groupId) {
        return Pages.all(
                token ->
                        page(caller, groupId, PAGE_SIZE, token)
                                .thenApply(
                                        found ->
                                                found.orElse(
                                                        DescribeGroupResponse
                                                                .getDefaultInstance())),
                page ->
                        page.getPartitionsList().stream()
                                .filter(each -> each.getPosition().hasPosition())
                                .map(
                                        each ->
                                                each.getPosition().toBuilder()
                                                        .setPosition(toReadFrom(each))
                                                        .build())
                                .toList(),
                DescribeGroupResponse::getNextPageToken);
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

    private static CompletableFuture<Optional<DescribeGroupResponse>> page(
            Caller caller, String groupId, int size, String token) {
        return caller.callPatiently(
                        GroupServiceGrpc.getDescribeGroupMethod(),
                        DescribeGroupRequest.newBuilder()
                                .setGroupId(groupId)
                                .setPageSize(size)
                                .setPageToken(token)
                                .setSkipLag(true)
                                .build())
                .thenApply(Optional::of)
                .exceptionallyCompose(
                        thrown ->
                                Failures.of(thrown).error() == LogError.UNKNOWN_GROUP
                                        ? CompletableFuture.completedFuture(Optional.empty())
                                        : CompletableFuture.failedFuture(thrown));
    }
}
