// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.DeleteGroupRequest;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.api.v1.ListGroupsResponse;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ResetGroupOffsetsRequest;
import io.taffrail.api.v1.ResetResult;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupKind;
import io.taffrail.client.admin.GroupMember;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupReset;
import io.taffrail.client.admin.GroupState;
import io.taffrail.client.admin.GroupSummary;
import io.taffrail.client.admin.ResetPosition;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Failure;
import io.taffrail.client.connection.UnaryCall;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Admin calls about consumer groups. */
final class GroupCalls {
    private final Connection connection;

    GroupCalls(Connection connection) {
        this.connection = connection;
    }

    CompletableFuture<List<GroupSummary>> list(String prefix) {
        return list(
                ListGroupsRequest.newBuilder().setGroupIdPrefix(prefix).build(), new ArrayList<>());
    }

    private CompletableFuture<List<GroupSummary>> list(
            ListGroupsRequest page, List<GroupSummary> all) {
        return UnaryCall.read(
                        connection,
                        GroupServiceGrpc.getListGroupsMethod(),
                        page,
                        "cannot list consumer groups")
                .thenCompose(answer -> next(page, answer, all));
    }

    private CompletableFuture<List<GroupSummary>> next(
            ListGroupsRequest page, ListGroupsResponse answer, List<GroupSummary> all) {
        answer.getGroupsList().forEach(group -> all.add(summary(group)));
        return answer.getNextPageToken().isEmpty()
                ? CompletableFuture.completedFuture(all)
                : list(page.toBuilder().setPageToken(answer.getNextPageToken()).build(), all);
    }

    private static GroupSummary summary(io.taffrail.api.v1.GroupSummary group) {
        GroupState state =
                switch (group.getState()) {
                    case GROUP_STATE_EMPTY -> GroupState.EMPTY;
                    case GROUP_STATE_REBALANCING -> GroupState.REBALANCING;
                    case GROUP_STATE_STABLE -> GroupState.STABLE;
                    case GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> GroupState.UNKNOWN;
                };
        GroupKind kind =
                group.getKind() == io.taffrail.api.v1.GroupKind.GROUP_KIND_CONSUMER
                        ? GroupKind.CONSUMER
                        : GroupKind.UNKNOWN;
        return new GroupSummary(group.getGroupId(), kind, state, group.getMemberCount());
    }

    CompletableFuture<GroupDescription> describe(String groupId) {
        return describe(
                DescribeGroupRequest.newBuilder().setGroupId(groupId).build(),
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>());
    }

    private CompletableFuture<GroupDescription> describe(
            DescribeGroupRequest page,
            List<GroupMember> members,
            List<GroupProgress> partitions,
            List<String> missingTopics) {
        return UnaryCall.read(
                        connection,
                        GroupServiceGrpc.getDescribeGroupMethod(),
                        page,
                        "cannot describe consumer group '" + page.getGroupId() + "'")
                .thenCompose(answer -> next(page, answer, members, partitions, missingTopics));
    }

    private CompletableFuture<GroupDescription> next(
            DescribeGroupRequest page,
            DescribeGroupResponse answer,
            List<GroupMember> members,
            List<GroupProgress> partitions,
            List<String> missingTopics) {
        missingTopics.addAll(answer.getMissingTopicsList());
        answer.getMembersList()
                .forEach(
                        member ->
                                members.add(
                                        new GroupMember(
                                                member.getMemberId(),
                                                member.getClientId(),
                                                member.getAddress(),
                                                member.getConnected())));
        answer.getPartitionsList().forEach(partition -> partitions.add(progress(partition)));
        return answer.getNextPageToken().isEmpty()
                ? CompletableFuture.completedFuture(
                        new GroupDescription(
                                summary(answer.getGroup()), members, partitions, missingTopics))
                : describe(
                        page.toBuilder().setPageToken(answer.getNextPageToken()).build(),
                        members,
                        partitions,
                        missingTopics);
    }

    private static GroupProgress progress(GroupPartition partition) {
        GroupPosition position = partition.getPosition();
        return new GroupProgress(
                ref(position),
                position.getPosition().getOffset(),
                position.getPosition().hasLeaderEpoch()
                        ? OptionalInt.of(position.getPosition().getLeaderEpoch())
                        : OptionalInt.empty(),
                position.getMetadata(),
                partition.getMemberId(),
                partition.hasLagRecords()
                        ? OptionalLong.of(partition.getLagRecords())
                        : OptionalLong.empty(),
                partition.hasLagTime()
                        ? Optional.of(
                                Duration.ofSeconds(
                                        partition.getLagTime().getSeconds(),
                                        partition.getLagTime().getNanos()))
                        : Optional.empty(),
                partition.hasCommitTime()
                        ? Optional.of(
                                Instant.ofEpochSecond(
                                        partition.getCommitTime().getSeconds(),
                                        partition.getCommitTime().getNanos()))
                        : Optional.empty());
    }

    private static PartitionRef ref(GroupPosition position) {
        return PartitionRef.of(position.getTopic(), position.getPartition());
    }

    CompletableFuture<List<ResetPosition>> reset(GroupReset reset) {
        ResetGroupOffsetsRequest.Builder request =
                ResetGroupOffsetsRequest.newBuilder()
                        .setGroupId(reset.groupId())
                        .setTopic(reset.topic())
                        .addAllPartitions(reset.partitions())
                        .setValidateOnly(reset.validateOnly());
        reset.to().ifPresent(position -> request.setTo(start(position)));
        reset.age().ifPresent(age -> request.setAgoMs(TimeUnit.MILLISECONDS.convert(age)));
        return UnaryCall.write(
                        connection,
                        GroupServiceGrpc.getResetGroupOffsetsMethod(),
                        request.build(),
                        "cannot reset consumer group '" + reset.groupId() + "'")
                .thenApply(answer -> answer.getResultsList().stream().map(this::result).toList());
    }

    private static StartPosition start(StartFrom from) {
        StartPosition.Builder start = StartPosition.newBuilder();
        if (from instanceof StartFrom.AtOffset at) {
            Position.Builder position = Position.newBuilder().setOffset(at.offset());
            at.leaderEpoch().ifPresent(position::setLeaderEpoch);
            start.setPosition(position);
        } else if (from instanceof StartFrom.AtTimestamp time) {
            start.setTimestampMs(time.timestampMs());
        } else if (from instanceof StartFrom.LastRecords last) {
            start.setLastRecords(last.count());
        } else {
            start.setAnchor(
                    from instanceof StartFrom.Latest
                            ? Anchor.ANCHOR_LATEST
                            : Anchor.ANCHOR_EARLIEST);
        }
        return start.build();
    }

    private ResetPosition result(ResetResult result) {
        PartitionRef partition = ref(result.getPosition());
        return new ResetPosition(
                partition,
                result.getPosition().getPosition().getOffset(),
                result.getPreviousOffset(),
                result.hasError()
                        ? Optional.of(
                                Failure.of(result.getError(), connection.door())
                                        .toException("cannot reset " + partition))
                        : Optional.empty());
    }

    CompletableFuture<Void> delete(String groupId) {
        return UnaryCall.write(
                        connection,
                        GroupServiceGrpc.getDeleteGroupMethod(),
                        DeleteGroupRequest.newBuilder().setGroupId(groupId).build(),
                        "cannot delete consumer group '" + groupId + "'")
                .thenApply(answer -> null);
    }
}
