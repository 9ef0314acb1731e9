// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.DeleteRecordsRequest;
import io.taffrail.api.v1.DeleteRecordsResponse;
import io.taffrail.api.v1.DeleteRecordsResult;
import io.taffrail.api.v1.DeleteRecordsTarget;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.TopicNames;
import io.taffrail.broker.records.forward.ForwardedCalls;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLeader.DeleteOutcome;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * AdminService.DeleteRecords: moves the log start of partitions forward. This broker forwards the
 * targets that it does not lead. Each target succeeds or fails on its own.
 */
public final class RecordDeletion {
    private static final int MAX_TARGETS = 10_000;
    private static final Duration AT_MOST = Duration.ofSeconds(27);

    private final ClusterView view;
    private final PartitionLocator partitions;
    private final RequestForwarder forwarding;
    private final ScheduledExecutorService timer;

    public RecordDeletion(
            ClusterView view,
            PartitionLocator partitions,
            RequestForwarder forwarding,
            ScheduledExecutorService timer) {
        this.view = view;
        this.partitions = partitions;
        this.forwarding = forwarding;
        this.timer = timer;
    }

    public CompletableFuture<DeleteRecordsResponse> delete(DeleteRecordsRequest request) {
        check(request);
        Duration atMost = timeLimit();
        boolean mayForward = !ForwardedCalls.isForwarded();
        DeletionForwarding elsewhere =
                new DeletionForwarding(forwarding, request.getValidateOnly(), atMost);
        List<CompletableFuture<?>> found = new ArrayList<>();
        List<CompletableFuture<DeleteRecordsResult>> results = new ArrayList<>();
        for (DeleteRecordsTarget target : request.getTargetsList()) {
            CompletableFuture<DeleteRecordsResult> result = new CompletableFuture<>();
            results.add(withTimeLimit(target, result, atMost));
            found.add(
                    partitions
                            .find(query(target))
                            .thenAccept(lookup -> {
                                if (lookup instanceof Elsewhere leader && mayForward) {
                                    elsewhere.add(leader, target, result);
                                } else {
                                    deleteHere(lookup, target, request.getValidateOnly(), result);
                                }
                            }));
        }
        var _ = all(found).thenRun(elsewhere::send);
        return all(results)
                .thenApply(all -> {
                    DeleteRecordsResponse.Builder response = DeleteRecordsResponse.newBuilder();
                    results.forEach(result -> response.addResults(result.join()));
                    return response.build();
                });
    }

    private static CompletableFuture<Void> all(List<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(new CompletableFuture<?>[0]));
    }

    private CompletableFuture<DeleteRecordsResult> withTimeLimit(
            DeleteRecordsTarget target,
            CompletableFuture<DeleteRecordsResult> result,
            Duration atMost) {
        DeleteRecordsResult late =
                result(withId(target.getPartition()), new DeleteOutcome.Refused(timedOut(atMost)));
        return new TimeLimit(timer, atMost).orElse(result, late);
    }

    private static void check(DeleteRecordsRequest request) {
        InvalidArgument.unlessWithin(1, request.getTargetsCount(), MAX_TARGETS, "targets");
        for (int i = 0; i < request.getTargetsCount(); i++) {
            DeleteRecordsTarget target = request.getTargets(i);
            String field = "targets[" + i + "].";
            if (!target.hasPartition()) {
                throw InvalidArgument.of(field + "partition", "is missing");
            }
            TopicNames.refuseInternal(target.getPartition().getTopic(), field + "partition.topic");
            TopicNames.checkId(target.getPartition().getTopicId(), field + "partition.topic_id");
            if (target.hasBeforeOffset() && target.getBeforeOffset() < 0) {
                throw InvalidArgument.of(field + "before_offset", "must not be negative");
            }
        }
    }

    /**
     * Returns the time limit for the targets. A tenth of the client's deadline is reserved for the
     * response, so that one slow target does not cost the client the results of the others.
     */
    private static Duration timeLimit() {
        return CallDeadline.part(90, AT_MOST);
    }

    private static PartitionQuery query(DeleteRecordsTarget target) {
        PartitionRef asked = target.getPartition();
        return new PartitionQuery(
                asked.getTopic(),
                asked.getPartition(),
                TopicNames.optionalId(asked.getTopicId(), "topic_id"),
                OptionalInt.empty());
    }

    private void deleteHere(
            PartitionLookup lookup,
            DeleteRecordsTarget target,
            boolean validateOnly,
            CompletableFuture<DeleteRecordsResult> result) {
        OptionalLong before =
                target.hasBeforeOffset()
                        ? OptionalLong.of(target.getBeforeOffset())
                        : OptionalLong.empty();
        var _ =
                delete(lookup, before, validateOnly)
                        .whenComplete((outcome, thrown) -> {
                            if (thrown == null) {
                                result.complete(result(withId(target.getPartition()), outcome));
                            } else {
                                result.completeExceptionally(thrown);
                            }
                        });
    }

    private static CompletableFuture<DeleteOutcome> delete(
            PartitionLookup lookup, OptionalLong before, boolean validateOnly) {
        return lookup.matchHere(
                here ->
                        validateOnly
                                ? CompletableFuture.completedFuture(
                                        validated(here.leader(), before))
                                : here.leader().deleteRecords(before),
                failure -> CompletableFuture.completedFuture(new DeleteOutcome.Refused(failure)));
    }

    /** Returns the result that the leader would give now, for {@code validate_only}. */
    private static DeleteOutcome validated(PartitionLeader leader, OptionalLong before) {
        long logStart = leader.logStartOffset();
        Optional<Visibility> visible = leader.visibility();
        if (visible.isEmpty()) {
            return new DeleteOutcome.Refused(
                    LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            "the new leader does not know the high watermark yet"));
        }
        long stableOffset = visible.get().endOffset();
        long end = before.orElse(stableOffset);
        long highWatermark = leader.highWatermark().orElse(stableOffset);
        if (end > highWatermark) {
            return new DeleteOutcome.Refused(
                    LogFailure.of(
                                    LogError.OFFSET_OUT_OF_RANGE,
                                    "before_offset "
                                            + end
                                            + " is above the high watermark "
                                            + highWatermark)
                            .with("log_start_offset", logStart)
                            .with("high_watermark", highWatermark));
        }
        if (end > Math.max(stableOffset, logStart)) {
            return DeleteOutcome.inTransaction(end, logStart, stableOffset);
        }
        return new DeleteOutcome.Deleted(Math.max(logStart, end));
    }

    private static LogFailure timedOut(Duration atMost) {
        return LogFailure.of(
                LogError.NOT_COMMITTED_IN_TIME,
                "not every in-sync replica has deleted the records within "
                        + atMost.toMillis()
                        + " ms");
    }

    private PartitionRef withId(PartitionRef asked) {
        return asked.getTopicId().isEmpty()
                ? view.image()
                        .topic(asked.getTopic())
                        .map(topic -> topic.topic().topicId().toString())
                        .map(id -> asked.toBuilder().setTopicId(id).build())
                        .orElse(asked)
                : asked;
    }

    private static DeleteRecordsResult result(PartitionRef partition, DeleteOutcome outcome) {
        DeleteRecordsResult.Builder result =
                DeleteRecordsResult.newBuilder().setPartition(partition);
        if (outcome instanceof DeleteOutcome.Deleted deleted) {
            return result.setLogStartOffset(deleted.logStartOffset()).build();
        }
        LogFailure failure = ((DeleteOutcome.Refused) outcome).failure();
        return result.setError(StatusTranslator.toStatus(failure)).build();
    }
}
