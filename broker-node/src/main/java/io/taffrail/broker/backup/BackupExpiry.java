// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backup;

import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.broker.tier.TierEnvironment;
import io.taffrail.broker.tier.Trouble;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.Backups;
import io.taffrail.tier.backup.BackupSweep;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expiry of recovery points and deletion of their objects (B8), at the broker that takes them.
 * Belongs to the timer's thread, but any thread may ask for its findings.
 */
final class BackupExpiry {
    private static final Logger LOG = LoggerFactory.getLogger(BackupExpiry.class);

    /** Longest time between two sweeps. Each lists all objects of the cluster's backups. */
    private static final Duration SWEEP_EVERY = Duration.ofMinutes(10);

    private static final Duration COMMAND_EVERY = Duration.ofSeconds(1);

    /**
     * Long enough for an alert, although the next point is whole again. The earlier ones are not.
     */
    private static final Duration LOSS_SHOWN_FOR = Duration.ofHours(1);

    /** Objects of a point that a sweep has not found. */
    record Loss(BackupPoint point, Set<BackupObjectName> objects) {}

    private final BackupEnvironment environment;
    private final TierEnvironment node;
    private final Duration retention;
    private final Trouble trouble;
    private volatile Optional<Loss> loss = Optional.empty();
    private long lossNanos;
    private long commandNanos;
    private long sweepNanos;
    private boolean busy;
    private long emptiedUpTo; // the last attempt before backups were turned off
    private boolean hasEmptiedOrigin;

    BackupExpiry(BackupEnvironment environment) {
        this.environment = environment;
        this.node = environment.node();
        this.retention = environment.settings().retention();
        this.trouble = new Trouble(node.clock());
        this.commandNanos = node.clock().nanoTime();
        this.sweepNanos = commandNanos;
    }

    void step(MetadataImage image) {
        Backups backups = image.tiers().backups();
        if (!environment.isRunnerIn(image) || backups.isRehearsal()) {
            loss = Optional.empty();
            trouble.succeeded();
            return;
        }
        long now = node.clock().nanoTime();
        if (now - commandNanos >= 0 && backups.unfilled().isEmpty()) {
            commandNanos = now + COMMAND_EVERY.toNanos();
            expiry(backups, node.retentionClock().nowMs(retention) - retention.toMillis())
                    .ifPresent(this::propose);
        }
        if (!busy && now - sweepNanos >= 0 && trouble.mayTry()) {
            sweep(backups);
        }
    }

    private void propose(BackupCommand.Builder command) {
        var unused = environment.send(command); // a later round repeats one that has failed
    }

    private Optional<BackupCommand.Builder> expiry(Backups backups, long expiredBeforeMs) {
        BackupCommand.Builder command = BackupCommand.newBuilder();
        boolean isOff = environment.settings().interval().isEmpty();
        if (isOff && backups.isActive() && backups.attempt().beganMs() < expiredBeforeMs) {
            return Optional.of(command.setEndAfter(backups.attempt().number()));
        }
        // Until this cluster has a point, the restored one is its only backup.
        if (backups.keepsOrigin()
                && (isOff || !backups.points().isEmpty())
                && backups.origin().orElseThrow().createdMs().orElse(Long.MAX_VALUE)
                        < expiredBeforeMs) {
            return Optional.of(command.setReleaseOrigin(true));
        }
        return backups.oldest()
                .map(oldest -> BackupPlan.oldestKept(backups, expiredBeforeMs))
                .filter(number -> number > backups.points().firstKey())
                .map(command::setExpireBelow);
    }

    private void sweep(Backups backups) {
        BackupSweep sweep = new BackupSweep(environment.store(), environment.clusterId());
        long last = backups.attempt().number();
        if (backups.origin().isPresent() && !backups.keepsOrigin() && !hasEmptiedOrigin) {
            run(sweep::deletePredecessors, count -> hasEmptiedOrigin = true);
        } else if (!backups.isActive() && emptiedUpTo < last) {
            run(() -> sweep.deleteUpTo(last), count -> emptiedUpTo = last);
        } else if (!backups.points().isEmpty()) {
            BackupPoint oldest = backups.oldest().orElseThrow();
            BackupPoint newest = backups.newest().orElseThrow();
            run(
                    () ->
                            sweep.run(
                                    oldest,
                                    newest,
                                    object -> environment.plan().isPast(object, oldest.number())),
                    missing -> onSwept(newest, missing));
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
                node.clock().nanoTime() + Math.min(SWEEP_EVERY.toNanos(), retention.toNanos() / 4);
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
    Optional<Loss> loss() {
        return loss;
    }

    Set<BackupObjectName> missing() {
        return loss.map(Loss::objects).orElse(Set.of());
    }

    /** Returns the results of the latest sweeps. */
    Trouble trouble() {
        return trouble;
    }
}
