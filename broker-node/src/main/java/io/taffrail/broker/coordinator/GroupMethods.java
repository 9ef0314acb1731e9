// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.grpc.ServerMethodDefinition;
import io.taffrail.api.AccessTranslator;
import io.taffrail.api.internal.v1.AskCoordinatorRequest;
import io.taffrail.api.internal.v1.AskCoordinatorResponse;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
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
import io.taffrail.broker.admin.MethodDefinitions;
import io.taffrail.broker.admin.Page;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.stream.ServerStream;
import io.taffrail.model.access.ResourceKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/** Methods of GroupService, except Consume. They do not block. */
final class GroupMethods {
    private final GroupRouter router;
    private final GroupTopic topic;
    private final GroupLag lag;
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
            GroupLag lag,
            GroupResets resets,
            Executor fallback,
            ScheduledExecutorService timer) {
        this.router = router;
        this.topic = topic;
        this.lag = lag;
        this.resets = resets;
        this.fallback = fallback;
        this.timer = timer;
    }

    List<ServerMethodDefinition<?, ?>> definitions() {
        return List.of(
                join(),
                MethodDefinitions.unary(GroupServiceGrpc.getCommitMethod(), this::commit),
                MethodDefinitions.unary(GroupServiceGrpc.getListGroupsMethod(), this::list),
                MethodDefinitions.unary(GroupServiceGrpc.getDescribeGroupMethod(), this::describe),
                MethodDefinitions.unary(
                        GroupServiceGrpc.getResetGroupOffsetsMethod(), resets::reset),
                MethodDefinitions.unary(GroupServiceGrpc.getDeleteGroupMethod(), this::delete));
    }

    private ServerMethodDefinition<?, ?> join() {
        return ServerMethodDefinition.create(
                GroupServiceGrpc.getJoinMethod(),
                (call, headers) -> {
                    ServerStream<JoinRequest, JoinResponse> stream =
                            new ServerStream<>(call, fallback, timer);
                    return stream.serve(new JoinStream(router, stream, Caller.of(call)));
                });
    }

    private CompletableFuture<CommitResponse> commit(CommitRequest request) {
        return router.commit(request, CallRights.current().principal());
    }

    /** Asks all coordinators, because each knows only its own groups. */
    private CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request) {
        Page page = Page.of(request.getPageSize(), request.getPageToken());
        if (!topic.exists()) {
            return CompletableFuture.completedFuture(ListGroupsResponse.getDefaultInstance());
        }
        List<CompletableFuture<AskCoordinatorResponse>> answers = new ArrayList<>();
        for (int partition = 0; partition < GroupTopic.PARTITIONS; partition++) {
            answers.add(
                    router.ask(partition, showing(ResourceKind.GROUP).setList(request).build()));
        }
        return CompletableFuture.allOf(answers.toArray(new CompletableFuture<?>[0]))
                .thenApply(all -> merge(answers, page));
    }

    private static ListGroupsResponse merge(
            List<CompletableFuture<AskCoordinatorResponse>> answers, Page page) {
        List<GroupSummary> groups =
                answers.stream()
                        .flatMap(answer -> answer.join().getList().getGroupsList().stream())
                        .sorted(Comparator.comparing(GroupSummary::getGroupId))
                        .limit(page.size() + 1L)
                        .toList();
        if (groups.size() <= page.size()) {
            return ListGroupsResponse.newBuilder().addAllGroups(groups).build();
        }
        return ListGroupsResponse.newBuilder()
                .addAllGroups(groups.subList(0, page.size()))
                .setNextPageToken(Page.tokenAfter(groups.get(page.size() - 1).getGroupId()))
                .build();
    }

    private CompletableFuture<DescribeGroupResponse> describe(DescribeGroupRequest request) {
        return router.askAbout(
                        request.getGroupId(),
                        showing(ResourceKind.TOPIC).setDescribe(request).build())
                .thenCompose(answer -> lag.addTo(answer.getDescribe()));
    }

    private CompletableFuture<DeleteGroupResponse> delete(DeleteGroupRequest request) {
        return router.askAbout(
                        request.getGroupId(),
                        AskCoordinatorRequest.newBuilder().setDelete(request).build())
                .thenApply(AskCoordinatorResponse::getDelete);
    }

    /** Returns a request whose answer names only what the caller may describe. */
    private static AskCoordinatorRequest.Builder showing(ResourceKind kind) {
        return AskCoordinatorRequest.newBuilder()
                .addAllVisible(
                        CallRights.current().visible(kind).stream()
                                .map(AccessTranslator::toProto)
                                .toList());
    }
}
