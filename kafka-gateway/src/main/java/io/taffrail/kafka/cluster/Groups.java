// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.model.LogError;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Questions about groups that need several calls. */
public final class Groups {
    private static final int PAGE_SIZE = 5_000;

    private Groups() {}

    /** Returns all groups that the caller may describe. */
    public static CompletableFuture<List<GroupSummary>> list(Caller caller) {
        return listFrom(caller, "", new ArrayList<>());
    }

    private static CompletableFuture<List<GroupSummary>> listFrom(
            Caller caller, String token, List<GroupSummary> groups) {
        return caller.call(
                        GroupServiceGrpc.getListGroupsMethod(),
                        ListGroupsRequest.newBuilder()
                                .setPageSize(PAGE_SIZE)
                                .setPageToken(token)
                                .build())
                .thenCompose(
                        page -> {
                            groups.addAll(page.getGroupsList());
                            return page.getNextPageToken().isEmpty()
                                    ? CompletableFuture.completedFuture(groups)
                                    : listFrom(caller, page.getNextPageToken(), groups);
                        });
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
        return positionsFrom(caller, groupId, "", new ArrayList<>());
    }

    private static CompletableFuture<List<GroupPosition>> positionsFrom(
            Caller caller, String groupId, String token, List<GroupPosition> positions) {
        return page(caller, groupId, PAGE_SIZE, token)
                .thenCompose(
                        found -> {
                            DescribeGroupResponse page =
                                    found.orElse(DescribeGroupResponse.getDefaultInstance());
                            page.getPartitionsList().stream()
                                    .map(Groups::toReadFrom)
                                    .filter(GroupPosition::hasPosition)
                                    .forEach(positions::add);
                            return page.getNextPageToken().isEmpty()
                                    ? CompletableFuture.completedFuture(positions)
                                    : positionsFrom(
                                            caller, groupId, page.getNextPageToken(), positions);
                        });
    }

    /**
     * Lowers a position whose records were lost. librdkafka does not compare a committed position
     * with the log, so it would skip the records that have those offsets now.
     */
    private static GroupPosition toReadFrom(GroupPartition partition) {
        return partition.hasResumePosition()
                ? partition.getPosition().toBuilder()
                        .setPosition(partition.getResumePosition())
                        .build()
                : partition.getPosition();
    }

    private static CompletableFuture<Optional<DescribeGroupResponse>> page(
            Caller caller, String groupId, int size, String token) {
        return caller.call(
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
