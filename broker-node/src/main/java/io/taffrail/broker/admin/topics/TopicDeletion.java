// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.TakePointRequest;
import io.taffrail.api.v1.DeleteTopicRequest;
import io.taffrail.api.v1.DeleteTopicResponse;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.ChangeResult;
import io.taffrail.broker.admin.requests.TopicChangeChecks;
import io.taffrail.broker.backups.store.BackupAccess;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.broker.backups.store.TierAccess;
import io.taffrail.broker.backups.take.BackupPlan;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.store.RetryingStore;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** DeleteTopic, with the recovery point that comes before it (B21). Thread-safe. */
public final class TopicDeletion {
    private static final Logger LOG = LoggerFactory.getLogger(TopicDeletion.class);
    private static final Duration COMMAND_AT_MOST = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final Duration POINT_AT_MOST = Duration.ofHours(1);

    private final ClusterView view;
    private final ControllerRequests controller;
    private final BackupAccess backups;
    private final DeletionPointCheck check;
    private final ScheduledExecutorService timer;

    public TopicDeletion(
            ClusterView view,
            ControllerRequests controller,
            TierAccess tiers,
            BackupAccess backups,
            ScheduledExecutorService timer) {
        this.view = view;
        this.controller = controller;
        this.backups = backups;
        this.check =
                new DeletionPointCheck(
                        new BackupStore(
                                RetryingStore.withBackoff(tiers.store()),
                                backups.memory().maxBackupIndexBytes()),
                        tiers.threads());
        this.timer = timer;
    }

    public CompletableFuture<DeleteTopicResponse> delete(DeleteTopicRequest request) {
        TopicChangeChecks.check(request);
        if (request.getValidateOnly() || request.getSkipBackup() || !hasBackups(view.image())) {
            return send(request);
        }
        Executor inCall = Context.current().fixedContextExecutor(Runnable::run);
        // The controllers check first, so that a wrong request stops no writes.
        return send(request.toBuilder().setValidateOnly(true).build())
                .thenComposeAsync(
                        valid -> {
                            TopicId topicId = TopicId.parse(valid.getTopicId());
                            DeleteTopicRequest exact =
                                    request.toBuilder().setTopicId(valid.getTopicId()).build();
                            return view.confirmed(CallDeadline.remaining(COMMAND_AT_MOST))
                                    .thenComposeAsync(
                                            image ->
                                                    isExcluded(image, topicId)
                                                            ? send(exact)
                                                            : sendAfterPoint(exact, topicId),
                                            inCall);
                        },
                        inCall);
    }

    /** Asks the metadata too, so that one broker without the interval does not skip the point. */
    private boolean hasBackups(MetadataImage image) {
        BackupMetadata state = image.tiers().backups();
        return !state.isRehearsal() && (state.isActive() || backups.interval().isPresent());
    }

    private static boolean isExcluded(Optional<MetadataImage> confirmed, TopicId topicId) {
        return confirmed
                .flatMap(image -> image.topic(topicId))
                .filter(topic -> !TopicDefaults.isBackedUp(topic.topic().configs()))
                .isPresent();
    }

    private CompletableFuture<DeleteTopicResponse> sendAfterPoint(
            DeleteTopicRequest request, TopicId topicId) {
        if (BackupPlan.waitsForRestore(
                view.image())) { // before the seal, so that retries stop no writes
            throw refusal(request.getTopic(), BackupPlan.RESTORE_IN_PROGRESS);
        }
        Executor inCall = Context.current().fixedContextExecutor(Runnable::run);
        return backups.sealing()
                .during(
                        topicId,
                        () ->
                                CompletableFuture.completedFuture(request.getTopic())
                                        .thenComposeAsync(
                                                topic -> takePoint(topic, topicId), inCall),
                        point ->
                                CompletableFuture.completedFuture(point)
                                        .thenComposeAsync(_ -> send(request, point), inCall)
                                        .exceptionallyCompose(thrown ->
                                                settled()
                                                        .thenCompose(_ ->
                                                                CompletableFuture.failedFuture(
                                                                        thrown))));
    }

    /**
     * Completes when the controllers answer. A command whose call has failed may be committed until
     * then, so its topic must stay sealed.
     */
    private CompletableFuture<Void> settled() {
        CompletableFuture<Void> settled = new CompletableFuture<>();
        askUntil(settled);
        return settled;
    }

    private void askUntil(CompletableFuture<Void> settled) {
        Runnable ask =
                () -> {
                    var _ =
                            view.confirmed(COMMAND_AT_MOST)
                                    .whenComplete((image, thrown) -> {
                                        if (thrown == null && image.isPresent()) {
                                            settled.complete(null);
                                        } else {
                                            askUntil(settled);
                                        }
                                    });
                };
        var _ = timer.schedule(Context.ROOT.wrap(ask), PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Fails at once if the client gives up, so that the topic's writes go on. */
    private CompletableFuture<BackupPoint> takePoint(String topic, TopicId topicId) {
        Duration atMost = CallDeadline.part(90, POINT_AT_MOST);
        CompletableFuture<Optional<BackupPoint>> point =
                backups.takePoint()
                        .apply(
                                TakePointRequest.newBuilder()
                                        .setSealedTopicId(TopicIdTranslator.toProto(topicId))
                                        .build(),
                                POINT_AT_MOST)
                        .thenCompose(taken -> requireWhole(taken, topicId))
                        .thenApply(Optional::of);
        Context.current().addListener(ended -> point.complete(Optional.empty()), Runnable::run);
        return new TimeLimit(timer, atMost)
                .orElse(point, Optional.empty())
                .handle((taken, thrown) -> {
                    if (thrown != null) {
                        throw refusal(
                                topic,
                                Objects.requireNonNullElse(
                                        Status.fromThrowable(thrown).getDescription(),
                                        Futures.causeOf(thrown).getMessage()));
                    }
                    return taken.orElseThrow(() ->
                            refusal(
                                    topic,
                                    "the point takes more than %d s. It goes on, so the next one is faster"
                                            .formatted(atMost.toSeconds())));
                });
    }

    private CompletableFuture<BackupPoint> requireWhole(BackupPoint point, TopicId topicId) {
        return check.holes(point, topicId)
                .thenApply(holes -> {
                    if (!holes.isEmpty()) {
                        throw ObjectStoreCheck.refusal(
                                "objects of earlier points are bad, so run 'taffrail backup now --full' first. The point lacks "
                                        + holes.getFirst());
                    }
                    return point;
                });
    }

    /** The advice comes first, because long messages are shortened. */
    private StatusRuntimeException refusal(String topic, String why) {
        LOG.warn("the topic {} is not deleted: {}", topic, why); // some clients show no message
        return StatusTranslator.toException(
                LogFailure.of(
                        BackupPlan.waitsForRestore(view.image())
                                ? LogError.OVERLOADED
                                : LogError.INVALID_CONFIG,
                        "topic '%s' stays, because it has no new recovery point. Try again, or delete it without one: give --skip-backup, or set backup.enable=false. Cause: %s"
                                .formatted(topic, why)));
    }

    private CompletableFuture<DeleteTopicResponse> send(
            DeleteTopicRequest request, BackupPoint point) {
        LOG.info(
                "deleting the topic {}, which the recovery point of {} has",
                request.getTopic(),
                point.time());
        return send(request)
                .thenApply(deleted ->
                        deleted.toBuilder()
                                .setRecoveryPoint(BackupTranslator.describe(point))
                                .build());
    }

    private CompletableFuture<DeleteTopicResponse> send(DeleteTopicRequest request) {
        TieredStorageMetadata before = view.image().tiers();
        boolean keepsObjects = before.backups().isActive() || before.backups().keepsOrigin();
        return controller
                .administer(
                        AdministerRequest.newBuilder().setDeleteTopic(request).build(),
                        CallDeadline.remaining(COMMAND_AT_MOST))
                .thenApply(answer -> {
                    TopicId topicId = ChangeResult.of(answer).deleted().orElseThrow();
                    return DeleteTopicResponse.newBuilder()
                            .setTopicId(topicId.toString())
                            .setDeletedTierId(
                                    before.of(topicId)
                                            .filter(any -> !keepsObjects)
                                            .map(tier -> tier.tierId().toString())
                                            .orElse(""))
                            .build();
                });
    }
}
