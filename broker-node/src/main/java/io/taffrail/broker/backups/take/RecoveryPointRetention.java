// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupThinning;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.RecoveryPointRetentionTerms;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Decides which recovery points a cluster no longer needs (B18 to B20). Pure.
 *
 * <p>With a retention of 7 days and points that are 9, 8, 6 and 0 days old, only the first expires.
 * The second is the one that a restore to 7 days ago takes.
 */
public final class RecoveryPointRetention {
    /** Points that are older than {@code after} thin out to the last one of each {@code period}. */
    public record Thinning(Duration after, Duration period) {
        public static final Thinning HOURLY = new Thinning(Duration.ofDays(1), Duration.ofHours(1));

        /** Returns the approximate number of points that a schedule keeps. */
        public long count(Duration interval, Duration retention) {
            long denseMs = Math.min(retention.toMillis(), after.toMillis());
            return denseMs / interval.toMillis()
                    + (retention.toMillis() - denseMs)
                            / Math.max(interval.toMillis(), period.toMillis());
        }
    }

    private final BackupMetadata backups;
    private final UUID clusterId;
    private final BackupSettings settings;
    private final Thinning thinning;
    private final List<Kept> points;
    private final long[] agesMs;

    /**
     * @param sinceNewestMs time for which the cluster has run since its newest point
     */
    RecoveryPointRetention(
            BackupMetadata backups,
            UUID clusterId,
            BackupSettings settings,
            Thinning thinning,
            long sinceNewestMs) {
        this.backups = backups;
        this.clusterId = clusterId;
        this.settings = settings;
        this.thinning = thinning;
        this.points = List.copyOf(backups.points().values());
        this.agesMs = new long[points.size()];
        for (int i = points.size() - 1; i >= 0; i--) {
            agesMs[i] =
                    i == points.size() - 1
                            ? sinceNewestMs
                            : agesMs[i + 1] + distanceMs(points.get(i), points.get(i + 1));
        }
    }

    /**
     * Returns the retention for a new point: the longest that at least half of the brokers have.
     *
     * @param wantedMs one value for each broker, and at least one
     */
    static long agreedMs(List<Long> wantedMs) {
        return wantedMs.stream().sorted().toList().get(wantedMs.size() / 2);
    }

    private long distanceMs(Kept earlier, Kept later) {
        return later.terms()
                .map(terms ->
                        terms.runMs()
                                - earlier.terms()
                                        .map(RecoveryPointRetentionTerms::runMs)
                                        .orElse(0L))
                .orElseGet(() ->
                        settings.believedMs(later.point().timeMs() - earlier.point().timeMs()));
    }

    /** Returns the next command, or empty if all points must stay. The newest one always does. */
    Optional<BackupCommand> next() {
        if (backups.keepsOrigin() && hasOutlivedOrigin()) {
            return Optional.of(BackupCommand.newBuilder().setReleaseOrigin(true).build());
        }
        int expired = expiredCount();
        if (expired > 0) {
            return Optional.of(expireBelow(expired));
        }
        Optional<BackupCommand> thinned =
                thin(i -> isRegular(i) && agesMs[i + 1] >= thinning.after.toMillis());
        if (thinned.isPresent() || points.size() <= BackupMetadata.MAX_POINTS) {
            return thinned;
        }
        // Too many points must not shorten the time that the cluster can go back.
        return thin(this::isRegular)
                .or(() -> thin(i -> true))
                .or(() -> Optional.of(expireBelow(points.size() - BackupMetadata.MAX_POINTS)));
    }

    /**
     * Counts from the first point after the restore. Until then, the restored one is the newest.
     */
    private boolean hasOutlivedOrigin() {
        long createdMs = backups.origin().orElseThrow().createdMs().orElse(Long.MAX_VALUE);
        int first = firstFrom(0, i -> points.get(i).beganMs() >= createdMs);
        return first < points.size() && agesMs[first] >= retentionMs(first);
    }

    /**
     * Goes from the oldest point on, so a shorter retention deletes nothing while a point with a
     * longer one is kept. The points from before a recovery expire together, because this cluster
     * does not sweep their folder.
     */
    private int expiredCount() {
        int firstOwn = firstFrom(0, this::isOwn);
        int needed =
                firstFrom(
                        0,
                        i -> {
                            int successor = Math.max(i + 1, firstOwn);
                            return successor == points.size() || agesMs[successor] < retentionMs(i);
                        });
        return needed < firstOwn ? 0 : needed;
    }

    /** Lets a longer retention also keep the existing points. */
    private long retentionMs(int i) {
        return Math.max(
                points.get(i).terms().map(RecoveryPointRetentionTerms::retentionMs).orElse(0L),
                settings.retentionMsOf(backups.terms()));
    }

    /**
     * Returns the command for the first row of points that a later one of their period replaces.
     */
    private Optional<BackupCommand> thin(IntPredicate mayGo) {
        IntPredicate goes =
                i ->
                        i + 1 < points.size()
                                && isOwn(i)
                                && points.get(i).terms().isPresent()
                                && periodOf(i) == periodOf(i + 1)
                                && mayGo.test(i);
        int from = firstFrom(0, goes);
        if (from == points.size()) {
            return Optional.empty();
        }
        return Optional.of(
                BackupCommand.newBuilder()
                        .setThin(
                                BackupThinning.newBuilder()
                                        .setFromNumber(numberOf(from))
                                        .setKeptNumber(numberOf(firstFrom(from, goes.negate()))))
                        .build());
    }

    private BackupCommand expireBelow(int i) {
        return BackupCommand.newBuilder().setExpireBelow(numberOf(i)).build();
    }

    /** Returns the first matching index from this one on, or the number of points. */
    private int firstFrom(int from, IntPredicate matches) {
        return IntStream.range(from, points.size())
                .filter(matches)
                .findFirst()
                .orElse(points.size());
    }

    private boolean isOwn(int i) {
        return points.get(i).point().clusterId().equals(clusterId);
    }

    private boolean isRegular(int i) {
        return points.get(i).terms().filter(RecoveryPointRetentionTerms::isRequested).isEmpty();
    }

    private long periodOf(int i) {
        return Math.floorDiv(points.get(i).point().timeMs(), thinning.period.toMillis());
    }

    private long numberOf(int i) {
        return points.get(i).point().number();
    }
}
