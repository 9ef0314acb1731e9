// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.service;

import io.grpc.ServerMethodDefinition;
import io.taffrail.api.AccessTranslator;
import io.taffrail.api.internal.v1.AskCoordinatorRequest;
import io.taffrail.api.internal.v1.AskCoordinatorResponse;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.DeleteGroupOffsetsRequest;
import io.taffrail.api.v1.DeleteGroupOffsetsResponse;
import io.taffrail.api.v1.DeleteGroupRequest;
import io.taffrail.api.v1.DeleteGroupResponse;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.api.v1.ListGroupsResponse;
import io.taffrail.broker.coordinator.GroupMemory;
import io.taffrail.broker.coordinator.GroupRequestChecks;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.MemberClient;
import io.taffrail.broker.coordinator.RequestSizes;
import io.taffrail.broker.coordinator.routing.CoordinatorAnswers;
import io.taffrail.broker.coordinator.routing.GroupRouter;
import io.taffrail.broker.groups.describe.GroupLagCalculator;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.transport.connection.ListPage;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.ResourceKind;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/**
 * Serves the methods of GroupService, except Consume: joining, committing offsets, and leasing,
 * listing, describing, resetting and deleting groups. It passes the requests to the groups'
 * coordinators, and adds the lag to descriptions. No method blocks.
 */
final class GroupMethods {
    private final GroupRouter router;
    private final GroupTopic topic;
    private final GroupMemory memory;
    private final GroupLagCalculator lag;
    private final GroupResets resets;
    private final Executor fallback;
    private final ScheduledExecutorService timer;

    /**
     * Creates the methods.
     *
     * @param fallback runs the tasks of streams that do not belong to an event loop
     */
    GroupMethods(
            GroupRouter router,
            GroupTopic topic,
            GroupMemory memory,
            GroupLagCalculator lag,
            GroupResets resets,
            Executor fallback,
            ScheduledExecutorService timer) {
        this.router = router;
        this.topic = topic;
        this.memory = memory;
        this.lag = lag;
        this.resets = resets;
        this.fallback = fallback;
        this.timer = timer;
    }

    List<ServerMethodDefinition<?, ?>> definitions() {
        return List.of(
                join(),
                MethodDefinitions.unary(GroupServiceGrpc.getCommitMethod(), this::commit),
                MethodDefinitions.unary(GroupServiceGrpc.getLeaseGroupMethod(), router::lease),
                MethodDefinitions.unary(GroupServiceGrpc.getListGroupsMethod(), this::list),
                MethodDefinitions.unary(GroupServiceGrpc.getDescribeGroupMethod(), this::describe),
                MethodDefinitions.unary(
                        GroupServiceGrpc.getResetGroupOffsetsMethod(), resets::reset),
                MethodDefinitions.unary(GroupServiceGrpc.getDeleteGroupMethod(), this::delete),
                MethodDefinitions.unary(
                        GroupServiceGrpc.getDeleteGroupOffsetsMethod(), this::deleteOffsets));
    }

    private ServerMethodDefinition<?, ?> join() {
        return ServerMethodDefinition.create(
                GroupServiceGrpc.getJoinMethod(),
                (call, headers) -> {
                    ServerStream<JoinRequest, JoinResponse> stream =
                            new ServerStream<>(call, fallback, timer);
                    return stream.serve(new JoinStream(router, stream, MemberClient.of(call)));
                });
    }

    private CompletableFuture<CommitResponse> commit(CommitRequest request) {
        return router.commit(request, CallRights.current().principal());
    }

    /** Asks all coordinators, because each knows only its own groups. */
    private CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request) {
        ListPage page = ListPage.of(request.getPageSize(), request.getPageToken());
        if (!topic.exists()) {
            return topic.answerWithout(
                    ListGroupsResponse.newBuilder().setTopic(request.getTopic()).build());
        }
        AskCoordinatorRequest question =
                showingGroups()
                        .addAllVisibleTopics(showing(ResourceKind.TOPIC).getVisibleList())
                        .setList(request)
                        .build();
        return memory.during(0, RequestSizes.ofItems(page.size()), () -> list(question, page));
    }

    private CompletableFuture<ListGroupsResponse> list(
            AskCoordinatorRequest question, ListPage page) {
        String topicName = question.getList().getTopic();
        TreeMap<String, GroupSummary> first = new TreeMap<>();
        CompletableFuture<?>[] answers = new CompletableFuture<?>[GroupTopic.PARTITIONS];
        for (int partition = 0; partition < answers.length; partition++) {
            answers[partition] =
                    router.ask(partition, question)
                            .thenAccept(answer -> merge(answer.getList(), first, page));
        }
        return CompletableFuture.allOf(answers)
                .thenApply(all ->
                        response(List.copyOf(first.values()), page).toBuilder()
                                .setTopic(topicName)
                                .build());
    }

    /** Keeps the groups of the page, and one more that shows that there is another page. */
    private static void merge(
            ListGroupsResponse answer, NavigableMap<String, GroupSummary> first, ListPage page) {
        synchronized (first) {
            answer.getGroupsList().forEach(group -> first.put(group.getGroupId(), group));
            while (first.size() > page.size() + 1) {
                first.pollLastEntry();
            }
        }
    }

    private static ListGroupsResponse response(List<GroupSummary> groups, ListPage page) {
        if (groups.size() <= page.size()) {
            return ListGroupsResponse.newBuilder().addAllGroups(groups).build();
        }
        return ListGroupsResponse.newBuilder()
                .addAllGroups(groups.subList(0, page.size()))
                .setNextPageToken(ListPage.tokenAfter(groups.get(page.size() - 1).getGroupId()))
                .build();
    }

    private CompletableFuture<DescribeGroupResponse> describe(DescribeGroupRequest request) {
        return router.askAbout(
                        request.getGroupId(),
                        showing(ResourceKind.TOPIC).setDescribe(request).build())
                .thenApply(AskCoordinatorResponse::getDescribe)
                .thenCompose(page ->
                        lag.hasDoubts(page)
                                ? askingLeaders(page, lag::addResumePositions)
                                : CompletableFuture.completedFuture(page))
                .thenCompose(page ->
                        request.getSkipLag()
                                ? CompletableFuture.completedFuture(page)
                                : askingLeaders(page, lag::addTo));
    }

    private CompletableFuture<DescribeGroupResponse> askingLeaders(
            DescribeGroupResponse page,
            Function<DescribeGroupResponse, CompletableFuture<DescribeGroupResponse>> addition) {
        return memory.during(
                GroupTopic.partitionOf(page.getGroup().getGroupId()),
                page.getSerializedSize() + RequestSizes.ofLookups(page.getPartitionsCount()),
                () -> addition.apply(page));
    }

    private CompletableFuture<DeleteGroupResponse> delete(DeleteGroupRequest request) {
        return router.askAbout(
                        request.getGroupId(),
                        AskCoordinatorRequest.newBuilder().setDelete(request).build())
                .thenApply(AskCoordinatorResponse::getDelete);
    }

    private CompletableFuture<DeleteGroupOffsetsResponse> deleteOffsets(
            DeleteGroupOffsetsRequest request) {
        try {
            GroupRequestChecks.check(request);
        } catch (RefusedException e) {
            return CoordinatorAnswers.fail(e.failure());
        }
        return router.askAbout(
                        request.getGroupId(),
                        AskCoordinatorRequest.newBuilder().setDeleteOffsets(request).build())
                .thenApply(done -> DeleteGroupOffsetsResponse.getDefaultInstance());
    }

    /** Returns a request whose answer names only what the caller may describe. */
    private static AskCoordinatorRequest.Builder showing(ResourceKind kind) {
        return AskCoordinatorRequest.newBuilder()
                .addAllVisible(
                        CallRights.current().visible(kind).stream()
                                .map(AccessTranslator::toProto)
                                .toList());
    }

    /** As in Kafka, whoever may describe the cluster may list all groups. */
    private static AskCoordinatorRequest.Builder showingGroups() {
        return CallRights.current().rights().get().allows(Permission.onCluster(Operation.DESCRIBE))
                ? AskCoordinatorRequest.newBuilder()
                        .addVisible(AccessTranslator.toProto(NamePattern.ALL))
                : showing(ResourceKind.GROUP);
    }
}
