// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AskCoordinatorRequest;
import io.taffrail.api.internal.v1.AskCoordinatorResponse;
import io.taffrail.api.internal.v1.PreviousPositions;
import io.taffrail.api.internal.v1.SetPositions;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.DeleteGroupRequest;
import io.taffrail.api.v1.DeleteGroupResponse;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.broker.group.Event;
import io.taffrail.broker.group.PartitionId;
import io.taffrail.broker.group.Progress;
import io.taffrail.broker.group.Reply;
import io.taffrail.broker.metadata.ClusterView;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Answers of a coordinator on this broker to single requests, which come from this broker or from
 * another one. All futures fail with a {@link io.grpc.StatusRuntimeException}. Thread-safe.
 */
final class CoordinatorAnswers {
    private static final Duration CONFIRMATION = Duration.ofSeconds(1);
    private static final com.google.rpc.Status OK = com.google.rpc.Status.getDefaultInstance();

    private final ClusterView cluster;

    CoordinatorAnswers(ClusterView cluster) {
        this.cluster = cluster;
    }

    CompletableFuture<AskCoordinatorResponse> answer(
            GroupCoordinator coordinator, AskCoordinatorRequest request) {
        AskCoordinatorResponse.Builder response = AskCoordinatorResponse.newBuilder();
        return switch (request.getRequestCase()) {
            case COMMIT ->
                    commit(
                                    coordinator,
                                    request.getCommit(),
                                    GroupTranslator.unlessEmpty(request.getPrincipal()))
                            .thenApply(answer -> response.setCommit(answer).build());
            case LIST ->
                    coordinator
                            .read(
                                    state ->
                                            GroupDescriptions.list(
                                                    state, request.getList(), visible(request)))
                            .thenApply(answer -> response.setList(answer).build());
            case DESCRIBE ->
                    coordinator
                            .read(
                                    state ->
                                            GroupDescriptions.describe(
                                                    state, request.getDescribe(), visible(request)))
                            .thenApply(answer -> response.setDescribe(answer).build());
            case SET_POSITIONS ->
                    reset(coordinator, request.getSetPositions())
                            .thenApply(answer -> response.setSetPositions(answer).build());
            case DELETE ->
                    delete(coordinator, request.getDelete())
                            .thenApply(answer -> response.setDelete(answer).build());
            case REQUEST_NOT_SET ->
                    fail(
                            LogFailure.invalidArgument(
                                    "request", "this broker does not know the request"));
        };
    }

    private static <T> CompletableFuture<T> fail(LogFailure why) {
        return CompletableFuture.failedFuture(StatusTranslator.toException(why));
    }

    // Commits

    private CompletableFuture<CommitResponse> commit(
            GroupCoordinator coordinator, CommitRequest request, Optional<String> principal) {
        MetadataImage image = cluster.image();
        if (request.getPositionsList().stream().allMatch(each -> isKnown(each, image))) {
            return commit(coordinator, request, principal, image, unknownTopic());
        }
        return cluster.confirmed(CONFIRMATION)
                .thenCompose(
                        confirmed ->
                                commit(
                                        coordinator,
                                        request,
                                        principal,
                                        cluster.image(),
                                        confirmed.isPresent() ? unknownTopic() : unconfirmed()));
    }

    /**
     * Returns whether a position can be committed with this metadata. With a grant, the group
     * itself knows the partition.
     */
    private static boolean isKnown(GroupPosition position, MetadataImage image) {
        return position.getGrant() != 0
                || topic(position, image)
                        .flatMap(topic -> topic.partition(position.getPartition()))
                        .isPresent();
    }

    private static Optional<TopicImage> topic(GroupPosition position, MetadataImage image) {
        return position.getTopicId().isEmpty()
                ? image.topic(position.getTopic())
                : image.topic(TopicId.parse(position.getTopicId()));
    }

    private static LogFailure unknownTopic() {
        return LogFailure.of(LogError.UNKNOWN_TOPIC, "the topic or partition does not exist");
    }

    private static LogFailure unconfirmed() {
        return LogFailure.of(
                LogError.LEADER_UNKNOWN,
                "the coordinator does not know the topic, and no controller answers");
    }

    /** Commits the known positions. The others fail with {@code otherwise}. */
    private static CompletableFuture<CommitResponse> commit(
            GroupCoordinator coordinator,
            CommitRequest request,
            Optional<String> principal,
            MetadataImage image,
            LogFailure otherwise) {
        List<Progress> known = new ArrayList<>();
        for (GroupPosition position : request.getPositionsList()) {
            if (isKnown(position, image)) {
                known.add(withTopicId(position, image));
            }
        }
        return coordinator
                .ask(new Event.Commit(request.getGroupId(), known, principal))
                .thenCompose(CoordinatorAnswers::orFail)
                .thenApply(
                        reply -> {
                            var results = ((Reply.Committed) reply).results().iterator();
                            CommitResponse.Builder response = CommitResponse.newBuilder();
                            for (GroupPosition position : request.getPositionsList()) {
                                Optional<LogFailure> result =
                                        isKnown(position, image)
                                                ? results.next()
                                                : Optional.of(otherwise);
                                response.addResults(
                                        result.map(StatusTranslator::toStatus).orElse(OK));
                            }
                            return response.build();
                        });
    }

    private static Progress withTopicId(GroupPosition position, MetadataImage image) {
        return GroupTranslator.toModel(
                position.getTopicId().isEmpty()
                        ? position.toBuilder()
                                .setTopicId(
                                        topic(position, image)
                                                .orElseThrow()
                                                .topic()
                                                .topicId()
                                                .toString())
                                .build()
                        : position);
    }

    private static CompletableFuture<Reply> orFail(Reply reply) {
        return reply instanceof Reply.Refused refused
                ? fail(refused.failure())
                : CompletableFuture.completedFuture(reply);
    }

    // Changes by operators

    private static CompletableFuture<PreviousPositions> reset(
            GroupCoordinator coordinator, SetPositions request) {
        Map<PartitionId, LogPosition> targets = new TreeMap<>();
        for (GroupPosition position : request.getPositionsList()) {
            Progress target = GroupTranslator.toModel(position);
            targets.put(target.partition(), target.position());
        }
        return coordinator
                .ask(new Event.Reset(request.getGroupId(), targets, request.getValidateOnly()))
                .thenCompose(CoordinatorAnswers::orFail)
                .thenApply(reply -> previous(((Reply.Reset) reply).before()));
    }

    private static PreviousPositions previous(Map<PartitionId, LogPosition> before) {
        PreviousPositions.Builder previous = PreviousPositions.newBuilder();
        before.forEach(
                (partition, position) ->
                        previous.addPositions(
                                GroupPosition.newBuilder()
                                        .setTopicId(partition.topicId().toString())
                                        .setPartition(partition.partition())
                                        .setPosition(GroupTranslator.toProto(position))));
        return previous.build();
    }

    private static CompletableFuture<DeleteGroupResponse> delete(
            GroupCoordinator coordinator, DeleteGroupRequest request) {
        return coordinator
                .ask(new Event.Delete(request.getGroupId(), request.getValidateOnly()))
                .thenCompose(CoordinatorAnswers::orFail)
                .thenApply(reply -> DeleteGroupResponse.getDefaultInstance());
    }

    private static List<NamePattern> visible(AskCoordinatorRequest request) {
        return request.getVisibleList().stream().map(AccessTranslator::toModel).toList();
    }
}
