// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.TakePointRequest;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.backups.store.BackupAccess;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.broker.backups.store.TierAccess;
import io.taffrail.broker.backups.take.BackupPlan;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.store.RetryingStore;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes and checks the recovery point that comes before a deletion or a trim (B21). Thread-safe.
 */
public final class PointBeforeDeletion {
    private static final Logger LOG = LoggerFactory.getLogger(PointBeforeDeletion.class);
    private static final Duration POINT_AT_MOST = Duration.ofHours(1);

    private final ClusterView view;
    private final BackupAccess backups;
    private final DeletionPointCheck check;
    private final ScheduledExecutorService timer;

    public PointBeforeDeletion(
            ClusterView view,
            TierAccess tiers,
            BackupAccess backups,
            ScheduledExecutorService timer) {
        this.view = view;
        this.backups = backups;
        this.check =
                new DeletionPointCheck(
                        new BackupStore(
                                RetryingStore.withBackoff(tiers.store()),
                                backups.memory().maxBackupIndexBytes()),
                        tiers.threads());
        this.timer = timer;
    }

    /** Asks the metadata too, so that one broker without the interval does not skip the point. */
    boolean hasBackups() {
        BackupMetadata state = view.image().tiers().backups();
        return !state.isRehearsal() && (state.isActive() || backups.interval().isPresent());
    }

    /**
     * Completes with a new point that can restore the topics. Fails at once if the client gives up,
     * so that the writes of a sealed topic go on.
     *
     * @param subject begins the refusal, such as "topic 'a' stays"
     */
    CompletableFuture<BackupPoint> take(
            TakePointRequest request, Set<TopicId> topics, String subject) {
        Duration atMost = CallDeadline.part(90, POINT_AT_MOST);
        CompletableFuture<BackupPoint> whole = backups.takePoint().apply(request, POINT_AT_MOST);
        for (TopicId topicId : topics) {
            whole = whole.thenCompose(taken -> requireWhole(taken, topicId));
        }
        CompletableFuture<Optional<BackupPoint>> point = whole.thenApply(Optional::of);
        Context.current().addListener(ended -> point.complete(Optional.empty()), Runnable::run);
        return new TimeLimit(timer, atMost)
                .orElse(point, Optional.empty())
                .handle((taken, thrown) -> {
                    if (thrown != null) {
                        throw refusal(
                                subject,
                                Objects.requireNonNullElse(
                                        Status.fromThrowable(thrown).getDescription(),
                                        Futures.causeOf(thrown).getMessage()));
                    }
                    return taken.orElseThrow(() ->
                            refusal(
                                    subject,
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
    StatusRuntimeException refusal(String subject, String why) {
        LOG.warn(
                "{} for lack of a recovery point: {}",
                subject,
                why); // some clients show no message
        return StatusTranslator.toException(
                LogFailure.of(
                        BackupPlan.waitsForRestore(view.image())
                                ? LogError.OVERLOADED
                                : LogError.INVALID_CONFIG,
                        "%s, because it has no new recovery point. Try again, or delete it without one: give --skip-backup, or set backup.enable=false. Cause: %s"
                                .formatted(subject, why)));
    }
}
