// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import io.taffrail.api.BackupTranslator;
import io.taffrail.api.v1.ListRecoveryPointsResponse;
import io.taffrail.model.recovery.ClusterLineage;
import io.taffrail.model.tier.BackupPoint;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The recovery points that one cluster has in an object store, as {@link BackupStore} has listed
 * them. For a restore, {@link #choose} picks the cluster if the store has several, and {@link
 * #upTo} returns its points up to a time. A backup attempt that wrote its index but was never
 * committed counts as a point too, because that index is complete (B8).
 *
 * @param points the newest first
 * @param successors clusters that have taken over from this one
 */
public record BackupSeries(UUID clusterId, List<BackupPoint> points, List<UUID> successors) {
    private static final int NAMED = 5;

    public BackupSeries {
        points = List.copyOf(points);
        successors = List.copyOf(successors);
    }

    /** Choice that a person must make or correct. */
    public static final class ChoiceException extends IOException {
        private static final long serialVersionUID = 1;

        public ChoiceException(String message) {
            super(message);
        }
    }

    /** Returns the clusters that have points, as clients see them. */
    public static ListRecoveryPointsResponse describe(List<BackupSeries> all) {
        ListRecoveryPointsResponse.Builder response = ListRecoveryPointsResponse.newBuilder();
        for (BackupSeries series : withPoints(all)) {
            response.addClustersBuilder()
                    .setClusterId(series.clusterId.toString())
                    .addAllPoints(series.points.stream().map(BackupTranslator::describe).toList())
                    .setTakenOverBy(
                            series.successors.stream().findFirst().map(UUID::toString).orElse(""));
        }
        return response.build();
    }

    /** Returns the clusters that have points, that with the newest one first. */
    public static List<BackupSeries> withPoints(List<BackupSeries> all) {
        return all.stream()
                .filter(series -> !series.points.isEmpty())
                .sorted(
                        Comparator.comparingLong(
                                        (BackupSeries series) -> series.points.get(0).timeMs())
                                .reversed())
                .toList();
    }

    /**
     * Returns the cluster that was asked for, or the only one that no other has succeeded. It never
     * guesses between two.
     */
    public static BackupSeries choose(List<BackupSeries> all, Optional<UUID> asked, String location)
            throws ChoiceException {
        List<BackupSeries> present = withPoints(all);
        Set<UUID> ids = present.stream().map(BackupSeries::clusterId).collect(Collectors.toSet());
        List<BackupSeries> found =
                present.stream()
                        .filter(series ->
                                asked.map(series.clusterId::equals)
                                        .orElseGet(() ->
                                                series.successors.stream().noneMatch(ids::contains)
                                                        && all.stream()
                                                                .noneMatch(series::wasRecoveredAs)))
                        .toList();
        if (found.isEmpty()) {
            throw new ChoiceException(
                    asked.isPresent()
                            ? "%s has no recovery point of the cluster %s: 'taffrail backup list' shows its points"
                                    .formatted(location, asked.get())
                            : "%s has no recovery point. Check that it is the tier.store of the cluster that was backed up"
                                    .formatted(location));
        }
        if (found.size() > 1) {
            throw new ChoiceException(
                    "%s has recovery points of %d clusters. Name one with --from, or delete the folders of unwanted ones in backups/: %s"
                            .formatted(
                                    location,
                                    found.size(),
                                    found.stream()
                                            .limit(NAMED)
                                            .map(series ->
                                                    series.clusterId
                                                            + " (newest "
                                                            + series.points.get(0).time()
                                                            + ")")
                                            .collect(Collectors.joining(", "))));
        }
        return found.get(0);
    }

    /** Returns whether another cluster was recovered from this one, and has replaced it (B20). */
    private boolean wasRecoveredAs(BackupSeries next) {
        if (!ClusterLineage.succeeds(next.clusterId, clusterId.toString())) {
            return false;
        }
        return next.points.isEmpty()
                ? !next.successors.isEmpty()
                : points.get(0).timeMs() <= next.points.get(next.points.size() - 1).timeMs();
    }

    /**
     * Returns the points that are not later than a time, the nearest first. There is at least one.
     * Without a time, the last one taken comes first.
     */
    public List<BackupPoint> upTo(Optional<Instant> time) throws ChoiceException {
        List<BackupPoint> found =
                points.stream()
                        .filter(point -> time.filter(at -> isAfter(point, at)).isEmpty())
                        // A later point may have an earlier time, from a clock that was behind.
                        .sorted(
                                Comparator.comparingLong(
                                        point -> time.isPresent() ? -point.timeMs() : 0))
                        .toList();
        if (found.isEmpty()) {
            throw new ChoiceException(
                    "the cluster %s has no recovery point up to %s: its oldest is of %s"
                            .formatted(
                                    clusterId,
                                    time.orElseThrow(),
                                    points.get(points.size() - 1).time()));
        }
        return found;
    }

    /** Lets a time in whole seconds cover that second, as lists show the points. */
    private static boolean isAfter(BackupPoint point, Instant time) {
        return (time.equals(time.truncatedTo(ChronoUnit.SECONDS))
                        ? Instant.ofEpochSecond(point.seconds())
                        : Instant.ofEpochMilli(point.timeMs()))
                .isAfter(time);
    }
}
