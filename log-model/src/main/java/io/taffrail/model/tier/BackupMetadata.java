// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import io.taffrail.model.TopicId;
import io.taffrail.model.tier.BackupChange.Attempt;
import io.taffrail.model.tier.BackupChange.Awaited;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.BackupChange.Origin;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Holds the part of the cluster's metadata about backups: the recovery points that the cluster
 * keeps, and the state of its restores. Immutable.
 *
 * @param points committed points by number
 * @param unfilled restored partitions whose records are not committed yet, by topic and number
 */
public record BackupMetadata(
        Attempt attempt,
        PSortedMap<Long, Kept> points,
        Optional<Origin> origin,
        PMap<TopicId, PSortedMap<Integer, PendingRestoreRange>> unfilled,
        Awaited awaited) {
    public static final BackupMetadata EMPTY =
            new BackupMetadata(
                    new Attempt(0, 0, OptionalLong.empty()),
                    TreePMap.empty(),
                    Optional.empty(),
                    HashTreePMap.empty(),
                    Awaited.NONE);

    /** Maximum number of points that one retention may hold. */
    public static final int MAX_POINTS = 10_000;

    /** Distance by which the leader epochs of a restored partition exceed its former ones (B12). */
    public static final int EPOCH_MARGIN = 1_000_000;

    public Optional<BackupPoint> newest() {
        return points.isEmpty()
                ? Optional.empty()
                : Optional.of(points.lastEntry().getValue().point());
    }

    /** Returns the newest point, unless it is from before a recovery into this cluster (B20). */
    public Optional<BackupPoint> newestOf(UUID clusterId) {
        return newest().filter(point -> point.clusterId().equals(clusterId));
    }

    /** Returns the terms of the newest point. */
    public Optional<RecoveryPointRetentionTerms> terms() {
        return points.isEmpty() ? Optional.empty() : points.lastEntry().getValue().terms();
    }

    public Optional<BackupPoint> oldest() {
        return points.values().stream().findFirst().map(Kept::point);
    }

    /** Returns whether the cluster has points, or tries to take one. */
    public boolean isActive() {
        return attempt.sinceMs().isPresent();
    }

    /** Returns whether the cluster must never write to the store (B15). */
    public boolean isRehearsal() {
        return origin.filter(Origin::isRehearsal).isPresent();
    }

    /** Returns whether a restore has begun and has not created all its topics (B11). */
    public boolean isCreating() {
        return origin.filter(from -> from.createdMs().isEmpty()).isPresent();
    }

    /**
     * Returns the number below which producers and writers are older than the restore, or 0 without
     * one.
     */
    public long firstProducerId() {
        return origin.map(Origin::firstProducerId).orElse(0L);
    }

    /**
     * Returns whether the restored point is kept, so that nothing in the store is deleted (B16).
     */
    public boolean keepsOrigin() {
        return origin.filter(from -> !from.isReleased()).isPresent();
    }

    /**
     * Returns whether a point, or an attempt in progress, may name a tier that was retired at this
     * time (B8).
     */
    public boolean mayNeedTierRetiredAt(long retiredMs) {
        long firstMs =
                points.isEmpty() ? attempt.beganMs() : points.firstEntry().getValue().beganMs();
        return keepsOrigin() || (isActive() && firstMs <= retiredMs);
    }

    public SortedMap<Integer, PendingRestoreRange> unfilledOf(TopicId topicId) {
        return unfilled.getOrDefault(topicId, TreePMap.empty());
    }

    public Optional<PendingRestoreRange> unfilledOf(TopicId topicId, int partition) {
        return Optional.ofNullable(unfilledOf(topicId).get(partition));
    }

    /** Returns whether a restore is about to create a topic with this id (B22). */
    public boolean awaits(TopicId topicId) {
        return awaited.topicId().filter(topicId::equals).isPresent();
    }

    public int unfilledCount() {
        return unfilled.values().stream().mapToInt(Map::size).sum();
    }

    /** Returns the changes that end the backups and give up all points. The numbers continue. */
    public List<BackupChange> ending() {
        return isActive()
                ? List.of(
                        new BackupChange.ExpiredBelow(attempt.number() + 1),
                        new Attempt(attempt.number(), attempt.beganMs(), OptionalLong.empty()))
                : List.of();
    }

    BackupMetadata apply(BackupChange change) {
        if (change instanceof Attempt latest) {
            return new BackupMetadata(latest, points, origin, unfilled, awaited);
        }
        if (change instanceof Kept kept) {
            long number = kept.point().number();
            PSortedMap<Long, Kept> left =
                    points.minusAll(points.subMap(kept.thinnedFrom(), number).keySet());
            return new BackupMetadata(attempt, left.plus(number, kept), origin, unfilled, awaited);
        }
        if (change instanceof BackupChange.ExpiredBelow expired) {
            return new BackupMetadata(
                    attempt, points.tailMap(expired.number()), origin, unfilled, awaited);
        }
        if (change instanceof Origin from) {
            return new BackupMetadata(attempt, points, Optional.of(from), unfilled, awaited);
        }
        if (change instanceof Awaited next) {
            return new BackupMetadata(attempt, points, origin, unfilled, next);
        }
        return new BackupMetadata(
                attempt, points, origin, unfilledAfter((BackupChange.Filling) change), awaited);
    }

    private PMap<TopicId, PSortedMap<Integer, PendingRestoreRange>> unfilledAfter(
            BackupChange.Filling change) {
        PSortedMap<Integer, PendingRestoreRange> before =
                unfilled.getOrDefault(change.topicId(), TreePMap.empty());
        PSortedMap<Integer, PendingRestoreRange> after =
                change.unfilled()
                        .map(range -> before.plus(change.partition(), range))
                        .orElseGet(() -> before.minus(change.partition()));
        return after.isEmpty()
                ? unfilled.minus(change.topicId())
                : unfilled.plus(change.topicId(), after);
    }

    /**
     * Passes on changes that create this object again from {@link #EMPTY}, and none if it is that.
     */
    void forEachChange(Collection<TopicId> topicIds, Consumer<BackupChange> action) {
        if (!attempt.equals(EMPTY.attempt)) {
            action.accept(attempt);
        }
        points.values().forEach(action);
        origin.ifPresent(action);
        awaited.topicId().ifPresent(any -> action.accept(awaited));
        for (TopicId topicId : topicIds) {
            unfilledOf(topicId)
                    .forEach((partition, range) ->
                            action.accept(
                                    new BackupChange.Filling(
                                            topicId, partition, Optional.of(range))));
        }
    }
}
