// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Tracks the followers of a partition for its leader, in one leader epoch: which of them may
 * subscribe, and how far each has come. Owned by {@link LeaderState}, and used by its thread only.
 */
final class FollowerTracker {
    /**
     * Longest time between two calls of {@link #updateLag}. After a longer one the leader itself
     * was paused, and no follower counts as late (P12).
     */
    private static final long OWN_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    private final int leaderId;
    private final ClusterMembers members;

    /**
     * Has exactly one entry for each assigned replica except the leader's, whether it is in the ISR
     * or not. {@link #assign} keeps it so.
     */
    private final Map<Integer, FollowerProgress> byBroker = new TreeMap<>();

    private long lagUpdatedAt;

    FollowerTracker(int leaderId, ClusterMembers members, long now) {
        this.leaderId = leaderId;
        this.members = members;
        this.lagUpdatedAt = now;
    }

    /**
     * Updates the followers to the replicas of {@code partition}. New ones count as caught up until
     * they are late.
     */
    void assign(PartitionEntry partition, long logEndOffset, long now) {
        for (ReplicaEntry replica : partition.replicas()) {
            FollowerProgress known = byBroker.get(replica.brokerId());
            boolean isKnown = known != null && known.placedIndex() == replica.placedIndex();
            if (replica.brokerId() != leaderId && !isKnown) {
                byBroker.put(
                        replica.brokerId(),
                        new FollowerProgress(replica.placedIndex(), logEndOffset, now));
            }
        }
        byBroker.keySet().removeIf(id -> partition.replicaOn(id).isEmpty());
    }

    /** Returns the progress of an assigned follower. */
    FollowerProgress get(int brokerId) {
        return Objects.requireNonNull(byBroker.get(brokerId));
    }

    /**
     * Returns the exclusive end of what a follower acknowledged, or empty before its first accepted
     * open request in this epoch.
     */
    OptionalLong acknowledgedBy(int brokerId) {
        FollowerProgress follower = byBroker.get(brokerId);
        return follower == null ? OptionalLong.empty() : follower.acknowledged();
    }

    /**
     * Returns the offset where a follower's log diverges from the leader's, or empty if none is
     * known.
     */
    OptionalLong divergedAt(int brokerId) {
        FollowerProgress follower = byBroker.get(brokerId);
        return follower == null ? OptionalLong.empty() : follower.divergedAt();
    }

    void diverged(int brokerId, long offset) {
        FollowerProgress follower = byBroker.get(brokerId);
        if (follower != null) {
            follower.diverged(offset);
        }
    }

    /** Returns whether to accept an open request. Changes nothing. */
    LeaderState.Opened mayOpen(FollowerOpenRequest open, PartitionEntry partition) {
        FollowerProgress follower = byBroker.get(open.brokerId());
        if (follower == null || !isAssigned(open, partition)) {
            return LeaderState.Opened.NOT_A_REPLICA;
        }
        if (!isRegistered(open.brokerId(), open.brokerEpoch())) {
            return LeaderState.Opened.STALE_BROKER;
        }
        return follower.isNewer(open) ? LeaderState.Opened.YES : LeaderState.Opened.SUPERSEDED;
    }

    /**
     * Returns whether the request comes from the replica that the metadata names. A replica that
     * was removed and added again does not count until its broker knows that. The broker may then
     * delete the log, so the replica must not join the ISR before (P12).
     */
    private static boolean isAssigned(FollowerOpenRequest open, PartitionEntry partition) {
        Optional<ReplicaEntry> replica = partition.replicaOn(open.brokerId());
        return replica.isPresent()
                && replica.get().directoryId().equals(open.directoryId())
                && replica.get().placedIndex() == open.placedIndex();
    }

    /**
     * Returns whether a subscription is the newest one of the follower, and of its current
     * registration.
     */
    boolean hold(int brokerId, long brokerEpoch, long subscription) {
        FollowerProgress follower = byBroker.get(brokerId);
        return follower != null
                && follower.holds(brokerEpoch, subscription)
                && isRegistered(brokerId, brokerEpoch);
    }

    /** Returns whether a follower's subscription is of its current registration. */
    boolean isCurrent(int brokerId) {
        return isRegistered(brokerId, get(brokerId).brokerEpoch());
    }

    private boolean isRegistered(int brokerId, long brokerEpoch) {
        return members.brokerEpoch(brokerId).equals(OptionalLong.of(brokerEpoch));
    }

    /** Returns the progress of the followers that have subscribed in this epoch, by broker. */
    List<LeaderState.FollowerPosition> followerPositions(long now) {
        List<LeaderState.FollowerPosition> positions = new ArrayList<>();
        for (Map.Entry<Integer, FollowerProgress> each : byBroker.entrySet()) {
            OptionalLong acknowledged = each.getValue().acknowledged();
            if (acknowledged.isPresent()) {
                long behindNanos = now - each.getValue().caughtUpAt();
                positions.add(
                        new LeaderState.FollowerPosition(
                                each.getKey(), acknowledged.getAsLong(), behindNanos));
            }
        }
        return positions;
    }

    /** Returns whether these brokers have this log start durably, or a later one (P16). */
    boolean haveLogStart(Collection<Integer> brokers, long logStartOffset) {
        return brokers.stream()
                .filter(id -> id != leaderId)
                .allMatch(id -> get(id).logStartOffset() >= logStartOffset);
    }

    /**
     * Returns the offset below which every follower has acknowledged and compacted, and the leader
     * has compacted (P22).
     */
    long compactedEverywhere(long compactedHere) {
        long compacted = compactedHere;
        for (FollowerProgress follower : byBroker.values()) {
            long both = Math.min(follower.compactedOffset(), follower.acknowledged().orElse(0));
            compacted = Math.min(compacted, both);
        }
        return compacted;
    }

    /**
     * Updates which followers are late. Must be called regularly, because a long gap between two
     * calls counts as a pause of the leader itself.
     */
    void updateLag(long logEndOffset, long now) {
        if (now - lagUpdatedAt > OWN_PAUSE_NANOS) {
            countAsCaughtUp(now);
        }
        lagUpdatedAt = now;
        byBroker.values().forEach(follower -> follower.noteTime(logEndOffset, now));
    }

    /** Counts all followers as caught up. */
    void countAsCaughtUp(long now) {
        byBroker.values().forEach(follower -> follower.countAsCaughtUp(now));
    }

    /** Returns whether all followers have acknowledged all records below an offset. */
    boolean haveAcknowledged(long offset) {
        return byBroker.values().stream()
                .allMatch(follower -> follower.acknowledged().orElse(-1) >= offset);
    }
}
