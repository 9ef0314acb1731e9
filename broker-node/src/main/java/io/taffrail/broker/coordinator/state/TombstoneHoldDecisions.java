// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Decides which tombstones compaction must keep because consumer groups have not read them yet, and
 * stops a group that has missed some (H4). The horizon is the offset after the last tombstone that
 * was removed.
 *
 * <p>A position below the horizon proves no loss: a new group that loads a table passes all these
 * offsets, and never saw the deleted values. So each position stores whether it has held its
 * tombstones since it was set. Only one that has not can have missed any.
 */
public final class TombstoneHoldDecisions {
    private TombstoneHoldDecisions() {}

    /** State of the tombstones after a position. */
    public enum HoldState {
        /** The position is from a time in which tombstones waited for no group. */
        UNCHECKED,
        /** They wait for the group. */
        HELD,
        /** Some were removed while the group was stopped. */
        MISSED
    }

    /**
     * Report of a partition's leader.
     *
     * @param offset offset after the last tombstone that was removed, or 0
     * @param retentionMs the topic's delete.retention.ms
     * @param epochStarts as in {@link RetentionHold#offsetOf}
     */
    public record Horizon(long offset, long retentionMs, NavigableMap<Integer, Long> epochStarts) {}

    /**
     * Needs of a coordinator's groups.
     *
     * @param holds lowest position in each partition
     * @param unchecked partitions for which {@link CoordinatorEvent.Horizons} has something to
     *     decide
     */
    public record Needs(Map<PartitionId, RetentionHold> holds, Set<PartitionId> unchecked) {}

    /** Returns what the groups need of these partitions. */
    public static Needs needs(GroupTable table, Map<PartitionId, Horizon> horizons) {
        Needs needs = new Needs(new TreeMap<>(), new TreeSet<>());
        forEachPosition(
                table,
                horizons,
                (groupId, partition, claim) -> {
                    Horizon horizon = horizons.get(partition);
                    long offset = RetentionHold.offsetOf(claim.position(), horizon.epochStarts);
                    needs.holds.merge(
                            partition, new RetentionHold(offset, groupId), RetentionHold::lower);
                    if (isDoubtful(claim, horizon)) {
                        needs.unchecked.add(partition);
                    }
                });
        return needs;
    }

    private interface Visitor {
        void visit(String groupId, PartitionId partition, GroupPartitionEntry claim);
    }

    private static void forEachPosition(
            GroupTable table, Map<PartitionId, Horizon> horizons, Visitor visitor) {
        if (horizons.isEmpty()) {
            return;
        }
        for (String groupId : table.groupIds()) {
            table.claims(groupId)
                    .forEach((partition, claim) -> {
                        if (claim.hasPosition() && horizons.containsKey(partition)) {
                            visitor.visit(groupId, partition, claim);
                        }
                    });
        }
    }

    private static boolean isDoubtful(GroupPartitionEntry claim, Horizon horizon) {
        return claim.tombstones() == HoldState.UNCHECKED
                && claim.position().offset() < horizon.offset;
    }

    /** Decides once whether the positions from before holds have missed tombstones. */
    public static void check(CoordinatorResultBuilder draft, CoordinatorEvent.Horizons event) {
        if (!isSupported(draft)) {
            return;
        }
        forEachPosition(
                draft.table(),
                event.horizons(),
                (groupId, partition, claim) -> {
                    Horizon horizon = event.horizons().get(partition);
                    if (isDoubtful(claim, horizon)) {
                        HoldState care =
                                hasMissed(claim, horizon, draft.now())
                                        ? HoldState.MISSED
                                        : HoldState.HELD;
                        draft.put(groupId, partition, claim.withTombstones(care));
                    }
                });
    }

    /**
     * A group that has read nothing, or has moved within the retention, needs no removed tombstone.
     */
    private static boolean hasMissed(GroupPartitionEntry claim, Horizon horizon, DecisionTime now) {
        long nowMs = now.soundWallMs().orElse(now.wallMs());
        return claim.position().offset() > 0
                && nowMs - claim.commitTimeMs().orElse(nowMs) > horizon.retentionMs;
    }

    /** Returns a claim whose position was just set, and so holds the tombstones after it. */
    public static GroupPartitionEntry held(
            CoordinatorResultBuilder draft, GroupPartitionEntry claim) {
        return isSupported(draft) ? claim.withTombstones(HoldState.HELD) : claim;
    }

    private static boolean isSupported(CoordinatorResultBuilder draft) {
        return draft.metadata().featureLevel() >= FeatureLevel.HOLDS;
    }

    /** Returns why a group must not continue in one of the topics that it is about to read. */
    public static Optional<LogFailure> refusal(
            CoordinatorResultBuilder draft, String groupId, Predicate<String> reads) {
        return draft.table().claims(groupId).entrySet().stream()
                .filter(each -> each.getValue().tombstones() == HoldState.MISSED)
                .map(each -> draft.topicName(each.getKey()))
                .filter(topic -> !topic.isEmpty() && reads.test(topic))
                .findFirst()
                .map(topic -> missed(groupId, topic));
    }

    /** Refuses to go on for a consumer that has not joined, such as Kafka's with assign(). */
    public static Optional<LogFailure> refusalOfCommit(
            CoordinatorResultBuilder draft, String groupId, GroupPartitionPosition progress) {
        return draft.table()
                .claim(groupId, progress.partition())
                .filter(claim ->
                        claim.tombstones() == HoldState.MISSED
                                && progress.position().offset() > claim.position().offset())
                .map(claim -> missed(groupId, draft.topicName(progress.partition())));
    }

    private static LogFailure missed(String groupId, String topic) {
        return LogFailure.of(
                LogError.OFFSET_OUT_OF_RANGE,
                "compaction removed tombstones from topic %s while group %s was stopped, so its table may have deleted keys. Empty the table, and load it again after 'taffrail group reset %s --topic %s --to earliest'"
                        .formatted(topic, groupId, groupId, topic));
    }
}
