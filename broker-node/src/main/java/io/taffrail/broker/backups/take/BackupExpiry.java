// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.broker.replication.tier.FailureStreak;
import io.taffrail.broker.replication.tier.TierEnvironment;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.backup.BackupSweep;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires old backups (recovery points) and deletes their objects from the object store (B8), at
 * the broker that takes the backups. It also notices when objects of the newest backup are missing.
 * Belongs to the timer's thread, but any thread may ask for its findings.
 */
public final class BackupExpiry {
    private static final Logger LOG = LoggerFactory.getLogger(BackupExpiry.class);

    /** Longest time between two sweeps. Each lists all objects of the cluster's backups. */
    private static final Duration SWEEP_EVERY = Duration.ofMinutes(10);

    private static final Duration COMMAND_EVERY = Duration.ofSeconds(1);

    /**
     * Long enough for an alert, although the next point is whole again. The earlier ones are not.
     */
    private static final Duration LOSS_SHOWN_FOR = Duration.ofHours(1);

    /** Time after which a first attempt that no other has followed is given up. */
    private static final Duration FIRST_ATTEMPT_WITHIN = Duration.ofDays(1);

    /** Objects of a point that a sweep has not found. */
    public record Loss(BackupPoint point, Set<BackupObjectName> objects) {}

    private final BackupEnvironment environment;
    private final TierEnvironment node;
    private final RecoveryPointClock clock;
    private final FailureStreak trouble;
    private volatile Optional<Loss> loss = Optional.empty();
    private long lossNanos;
    private long commandNanos;
    private long sweepNanos;
    private boolean busy;
    private long emptiedUpTo; // the last attempt before backups were turned off
    private boolean hasEmptiedOrigin;

    /** Last point of each cluster from before a recovery, once it has expired (B20). */
    private final Map<UUID, BackupPoint> recovered = new LinkedHashMap<>();

    public BackupExpiry(BackupEnvironment environment, RecoveryPointClock clock) {
        this.environment = environment;
        this.node = environment.node();
        this.clock = clock;
        this.trouble = new FailureStreak(node.clock());
        this.commandNanos = node.clock().nanoTime();
        this.sweepNanos = commandNanos;
    }

    public void step(MetadataImage image) {
        BackupMetadata backups = image.tiers().backups();
        long sinceNewestMs = clock.sinceNewestMs(backups);
        if (!environment.isRunnerIn(image) || backups.isRehearsal()) {
            loss = Optional.empty();
            trouble.succeeded();
            return;
        }
        long now = node.clock().nanoTime();
        if (now - commandNanos >= 0 && backups.unfilled().isEmpty()) {
            commandNanos = now + COMMAND_EVERY.toNanos();
            expiry(backups, sinceNewestMs).ifPresent(command -> propose(command, backups));
        }
        if (busy || !trouble.mayTry()) {
            return;
        }
        Optional<BackupPoint> former =
                recovered.values().stream()
                        .filter(last -> !backups.points().containsKey(last.number()))
                        .findFirst();
        if (former.isPresent()) {
            run(
                    () -> newSweep().deleteRecovered(former.get()),
                    count -> recovered.remove(former.get().clusterId()));
        } else if (now - sweepNanos >= 0) {
            sweep(backups);
        }
    }

    private void propose(BackupCommand command, BackupMetadata backups) {
        for (Kept expired : backups.points().headMap(command.getExpireBelow()).values()) {
            if (!isOwn(expired)) {
                recovered.put(expired.point().clusterId(), expired.point());
            }
        }
        var _ = environment.send(command.toBuilder()); // a later round repeats one that fails
    }

    private boolean isOwn(Kept kept) {
        return kept.point().clusterId().equals(environment.clusterId());
    }

    private Optional<BackupCommand> expiry(BackupMetadata backups, long sinceNewestMs) {
        if (!backups.points().isEmpty()) {
            return environment
                    .plan()
                    .expiry(
                            backups,
                            environment.clusterId(),
                            environment.settings(),
                            sinceNewestMs);
        }
        // Without an end, an attempt that has failed would stop the deletions in tiers (B8).
        if (backups.isActive()
                && environment.settings().interval().isEmpty()
                && node.retentionClock().nowMs(FIRST_ATTEMPT_WITHIN) - backups.attempt().beganMs()
                        > FIRST_ATTEMPT_WITHIN.toMillis()) {
            return Optional.of(
                    BackupCommand.newBuilder().setEndAfter(backups.attempt().number()).build());
        }
        return Optional.empty();
    }

    private BackupSweep newSweep() {
        return new BackupSweep(environment.store(), environment.clusterId());
    }

    private void sweep(BackupMetadata backups) {
        BackupSweep sweep = newSweep();
        long last = backups.attempt().number();
        if (backups.origin().isPresent() && !backups.keepsOrigin() && !hasEmptiedOrigin) {
            run(sweep::deletePredecessors, count -> hasEmptiedOrigin = true);
        } else if (!backups.isActive() && emptiedUpTo < last) {
            run(() -> sweep.deleteUpTo(last), count -> emptiedUpTo = last);
        } else if (backups.newestOf(environment.clusterId()).isPresent()) {
            List<Kept> own = backups.points().values().stream().filter(this::isOwn).toList();
            long oldest = own.get(0).point().number();
            run(
                    () -> sweep.run(own, object -> environment.plan().isPast(object, oldest)),
                    missing -> onSwept(backups.newest().orElseThrow(), missing));
        }
    }

    private <T> void run(TierEnvironment.Work<T> work, Consumer<T> done) {
        busy = true;
        node.run(
                node.uploaders(),
                () -> {
                    environment.requireOnlyWriter();
                    return work.run();
                },
                result -> {
                    busy = false;
                    trouble.succeeded();
                    done.accept(result);
                },
                failure -> {
                    busy = false;
                    if (trouble.failed(String.valueOf(failure.getMessage()))) {
                        LOG.warn(
                                "cannot delete expired backups; trying again: {}",
                                failure.getMessage());
                    }
                });
    }

    private void onSwept(BackupPoint newest, Optional<Set<BackupObjectName>> missing) {
        sweepNanos =
                node.clock().nanoTime()
                        + Math.min(
                                SWEEP_EVERY.toNanos(),
                                environment.settings().retention().toNanos() / 4);
        if (missing.isEmpty() && node.clock().nanoTime() - lossNanos > LOSS_SHOWN_FOR.toNanos()) {
            loss = Optional.empty();
        }
        if (missing.isPresent()) {
            loss = Optional.of(new Loss(newest, missing.get()));
            lossNanos = node.clock().nanoTime();
            LOG.warn(
                    "objects of the recovery point of {} are missing in {}. The next point copies their records again",
                    newest.time(),
                    environment.store().store().location());
        }
    }

    /** Returns what a recent sweep has missed. */
    public Optional<Loss> loss() {
        return loss;
    }

    public Set<BackupObjectName> missing() {
        return loss.map(Loss::objects).orElse(Set.of());
    }

    /** Returns the results of the latest sweeps. */
    public FailureStreak trouble() {
        return trouble;
    }
}
