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
            boolean isKnown =
                    find(replica.brokerId())
                            .filter(known -> known.placedIndex() == replica.placedIndex())
                            .isPresent();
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

    private Optional<FollowerProgress> find(int brokerId) {
        return Optional.ofNullable(byBroker.get(brokerId));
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
        return find(brokerId).map(FollowerProgress::divergedAt).orElse(OptionalLong.empty());
    }

    void diverged(int brokerId, long offset) {
        find(brokerId).ifPresent(follower -> follower.diverged(offset));
    }

    /** Returns whether to accept an open request. Changes nothing. */
    LeaderState.Opened mayOpen(FollowerOpenRequest open, PartitionEntry partition) {
        Optional<FollowerProgress> follower = find(open.brokerId());
        if (follower.isEmpty() || !isAssigned(open, partition)) {
            return LeaderState.Opened.NOT_A_REPLICA;
        }
        if (!isRegistered(open.brokerId(), open.brokerEpoch())) {
            return LeaderState.Opened.STALE_BROKER;
        }
        return follower.get().isNewer(open) ? LeaderState.Opened.YES : LeaderState.Opened.SUPERSEDED;
    }

    /**
     * Returns false also for a replica that was removed and added again, until its broker knows
     * that. It may then delete its log, so it must not join the ISR before (P12).
     */
    private static boolean isAssigned(FollowerOpenRequest open, PartitionEntry partition) {
        return partition
                .replicaOn(open.brokerId())
                .filter(replica -> replica.directoryId().equals(open.directoryId()))
                .filter(replica -> replica.placedIndex() == open.placedIndex())
                .isPresent();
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
        List<LeaderState.FollowerPosition> followerPositions = new ArrayList<>();
        byBroker.forEach((id, follower) -> {
            if (follower.acknowledged().isPresent()) {
                followerPositions.add(
                        new LeaderState.FollowerPosition(
                                id,
                                follower.acknowledged().getAsLong(),
                                now - follower.caughtUpAt()));
            }
        });
        return followerPositions;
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
