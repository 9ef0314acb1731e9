// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.broker.backups.restore.LogRestoreScheduler;
import io.taffrail.broker.backups.take.BackupEnvironment;
import io.taffrail.broker.backups.take.BackupExpiry;
import io.taffrail.broker.backups.take.BackupRunner;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the problems and notices about backups and restores that one broker adds to the cluster's
 * health, such as a backup that is too old or a restore that has stalled. It also tells the age of
 * the newest backup. Thread-safe.
 */
public final class BackupHealth {
    private static final int OLD_INTERVALS = 3;
    private static final long NEVER = Long.MIN_VALUE;

    private final BackupEnvironment environment;
    private final BackupRunner runner;
    private final BackupExpiry expiry;
    private final LogRestoreScheduler filler;
    private volatile long wantedSinceMs = NEVER;

    BackupHealth(
            BackupEnvironment environment,
            BackupRunner runner,
            BackupExpiry expiry,
            LogRestoreScheduler filler) {
        this.environment = environment;
        this.runner = runner;
        this.expiry = expiry;
        this.filler = filler;
    }

    /**
     * Notes from when the cluster should have had a point, in case no attempt gets as far as the
     * controllers.
     */
    void follow(MetadataImage image) {
        if (environment.settings().interval().isEmpty() || !BackupRunner.hasContents(image)) {
            wantedSinceMs = NEVER;
        } else if (wantedSinceMs == NEVER) {
            wantedSinceMs = environment.node().clock().wallMs();
        }
    }

    /**
     * Returns the time since the newest point, or since backups were turned on. Empty if they are
     * off.
     */
    public Optional<Duration> age() {
        BackupMetadata backups = environment.image().tiers().backups();
        long sinceMs =
                backups.newest()
                        .map(BackupPoint::timeMs)
                        .or(() -> onlyOrigin(backups).map(origin -> origin.point().timeMs()))
                        .orElse(backups.attempt().sinceMs().orElse(wantedSinceMs));
        return sinceMs == NEVER
                ? Optional.empty()
                : Optional.of(
                        Duration.ofMillis(
                                Math.max(0, environment.node().clock().wallMs() - sinceMs)));
    }

    /** Returns the restored point of a take-over that takes no regular ones. */
    private Optional<BackupChange.Origin> onlyOrigin(BackupMetadata backups) {
        return backups.origin()
                .filter(origin ->
                        !origin.isRehearsal()
                                && backups.keepsOrigin()
                                && environment.settings().interval().isEmpty());
    }

    public List<HealthProblem> problems() {
        MetadataImage image = environment.image();
        List<LogRestoreScheduler.Failure> failures = filler.failures();
        return Stream.of(
                        failedFill(
                                failures,
                                true,
                                HealthKind.RESTORE_DAMAGED,
                                "Put the object back from a copy of the store. If there is none, repeat the restore with --accept-loss, which also drops all older records of that partition"),
                        failedFill(
                                failures,
                                false,
                                HealthKind.RESTORE_STALLED,
                                "The restore goes on by itself when this is corrected"),
                        incompleteRestore(image),
                        oldPoint(image))
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<HealthProblem> failedFill(
            List<LogRestoreScheduler.Failure> all,
            boolean isDamage,
            HealthKind kind,
            String advice) {
        List<LogRestoreScheduler.Failure> failures =
                all.stream().filter(each -> each.isDamage() == isDamage).toList();
        return failures.stream()
                .findFirst()
                .map(first ->
                        kind.problem(
                                "broker %d cannot restore %s%s"
                                        .formatted(
                                                environment.node().brokerId(),
                                                first.partition(),
                                                failures.size() == 1
                                                        ? ""
                                                        : " and "
                                                                + (failures.size() - 1)
                                                                + " more"),
                                first.message() + ". " + advice));
    }

    private Optional<HealthProblem> incompleteRestore(MetadataImage image) {
        BackupMetadata backups = image.tiers().backups();
        if (!environment.isRunnerIn(image)
                || (!backups.isCreating() && backups.unfilled().isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(
                backups.isCreating()
                        ? HealthKind.RESTORE_INCOMPLETE.problem(
                                "a restore has not created all topics",
                                "until it has, no other topic can be created. If it was interrupted, repeat 'taffrail cluster restore', without --at")
                        : HealthKind.RESTORE_INCOMPLETE.problem(
                                "the brokers still fetch the records of %d restored partitions"
                                        .formatted(backups.unfilledCount()),
                                "each partition works as soon as its replicas have its records"));
    }

    private Optional<HealthProblem> oldPoint(MetadataImage image) {
        return environment
                .settings()
                .interval()
                .flatMap(interval ->
                        age().filter(age ->
                                age.compareTo(interval.multipliedBy(OLD_INTERVALS)) > 0))
                .map(age ->
                        HealthKind.BACKUP_OLD.problem(
                                (image.tiers().backups().points().isEmpty()
                                                ? "the cluster has no recovery point after %d s"
                                                : "the newest recovery point is %d s old")
                                        .formatted(age.toSeconds()),
                                "a disaster would lose all records since then. "
                                        + causeOfAge(image)));
    }

    private String causeOfAge(MetadataImage image) {
        if (!environment.isRunnerIn(image)) {
            return "The live broker with the lowest id takes the points: check that it has backup.interval.ms";
        }
        return runner.obstacle()
                .last()
                .map(why -> "The last attempt has failed: " + why)
                .orElse("The copy in progress takes longer than backup.interval.ms");
    }

    public List<HealthProblem> notices() {
        MetadataImage image = environment.image();
        BackupMetadata backups = image.tiers().backups();
        if (!environment.isRunnerIn(image)) {
            return outvoted(image).stream().toList();
        }
        if (backups.isRehearsal()) {
            return List.of(
                    HealthKind.REHEARSAL.problem(
                            "this cluster is a rehearsal of the recovery point of "
                                    + backups.origin().orElseThrow().point().time(),
                            "it takes no backups, uploads nothing, and can read tiered records only while the original cluster keeps them. Do not use it for production: restore a new cluster with --take-over"));
        }
        return Stream.of(failure(image), loss(backups), turnedOff(backups), outvoted(image))
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<HealthProblem> failure(MetadataImage image) {
        BackupMetadata backups = image.tiers().backups();
        return runner.obstacle()
                .lasting()
                .filter(any -> oldPoint(image).isEmpty() && incompleteRestore(image).isEmpty())
                .map(why ->
                        HealthKind.BACKUP_FAILING.problem(
                                "the cluster cannot take a recovery point", why))
                .or(() ->
                        expiry.trouble()
                                .lasting()
                                .filter(any -> backups.isActive())
                                .map(why ->
                                        HealthKind.BACKUP_FAILING.problem(
                                                "the cluster cannot delete expired backups", why)));
    }

    private Optional<HealthProblem> loss(BackupMetadata backups) {
        return expiry.loss()
                .filter(loss -> backups.points().containsKey(loss.point().number()))
                .map(loss ->
                        HealthKind.BACKUP_DAMAGED.problem(
                                "objects of the recovery point of %s are missing in the store"
                                        .formatted(loss.point().time()),
                                "later points copy their records again. Check that no lifecycle rule or other program deletes objects. 'taffrail backup verify' shows what a point lacks"));
    }

    private Optional<HealthProblem> turnedOff(BackupMetadata backups) {
        return backups.newest()
                .or(() -> onlyOrigin(backups).map(BackupChange.Origin::point))
                .filter(any -> environment.settings().interval().isEmpty())
                .map(last ->
                        HealthKind.BACKUP_OFF.problem(
                                "broker %d takes no regular backups, because it has no backup.interval.ms"
                                        .formatted(environment.node().brokerId()),
                                "the recovery point of %s stays, and tiered topics delete nothing in the store meanwhile. Set backup.interval.ms on all brokers, or end the backups with 'taffrail backup delete --all'"
                                        .formatted(last.time())));
    }

    /** Reports a retention that had no effect on a point that this process was asked about. */
    private Optional<HealthProblem> outvoted(MetadataImage image) {
        int brokerId = environment.node().brokerId();
        long ownMs = environment.settings().retention().toMillis();
        long registeredMs =
                image.broker(brokerId).map(BrokerEntry::registerTimeMs).orElse(Long.MAX_VALUE);
        BackupMetadata backups = image.tiers().backups();
        return backups.newest()
                .map(point -> backups.points().get(point.number()))
                .filter(newest -> newest.beganMs() > registeredMs)
                .flatMap(BackupChange.Kept::terms)
                .filter(terms -> terms.retentionMs() != ownMs)
                .map(terms ->
                        HealthKind.BACKUP_FAILING.problem(
                                "broker %d has backup.retention.ms=%d, which has no effect"
                                        .formatted(brokerId, ownMs),
                                "recovery points are kept for %d ms, as the other brokers say. Give all brokers the same value"
                                        .formatted(terms.retentionMs())));
    }
}
