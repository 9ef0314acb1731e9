// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * State machine of a follower in one leader epoch. It decides which of the leader's messages belong
 * to the current subscription, and where to truncate the log (P12, I6). The log itself checks
 * whether a run of entries continues it.
 *
 * <p>Used by one thread at a time. It has no access to the log: callers pass in what it needs.
 */
public class FollowerState {
    private final int brokerId;
    private final int leaderEpoch;

    /**
     * Number of the newest subscription that was requested, or -1 at the start and after a pause.
     * Each request has a higher number than all before it, so a late message of an earlier
     * subscription never matches (P12).
     */
    private long subscription = -1;

    /**
     * Whether the leader has accepted that subscription. Entries are appended only while this is
     * true, because only then has the leader compared the two logs.
     */
    private boolean following;

    public FollowerState(int brokerId, int leaderEpoch) {
        this.brokerId = brokerId;
        this.leaderEpoch = leaderEpoch;
    }

    public final int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the number of the newest subscription that was requested. */
    public final long subscription() {
        return subscription;
    }

    /** Returns whether the leader accepted that subscription, so that the logs agree. */
    public final boolean isFollowing() {
        return following;
    }

    /** Starts a new subscription. Messages in flight for an earlier one are ignored from now on. */
    public final void opening(long number) {
        check(number > subscription, "subscription %d is requested after %d", number, subscription);
        subscription = number;
        following = false;
    }

    /**
     * Records that the leader accepted a subscription. Returns false if it is not the newest one.
     */
    public final boolean onAccepted(long number) {
        if (isCurrent(number)) {
            following = true;
            return true;
        }
        return false;
    }

    /** Returns whether a message belongs to the current subscription. */
    public boolean isCurrent(long number) {
        return number == subscription;
    }

    /** Drops the subscription. The follower has to request a new one. */
    public final void paused() {
        following = false;
        subscription = -1;
    }

    /**
     * Returns whether to append a run: it is of this epoch and of the subscription that the leader
     * accepted.
     */
    public boolean takesRun(long number, int runEpoch) {
        return isCurrent(number) && following && runEpoch == leaderEpoch;
    }

    /**
     * Returns the offset to truncate this log to. The leader answered with its largest epoch at or
     * below this log's last one. The result is the smaller of two offsets: the end of that epoch in
     * the leader's log, and the end of this log's largest epoch at or below it (KIP-279).
     *
     * <p>For example:
     *
     * <pre>
     * offsets   0-39     40-49    50-69
     * leader    epoch 1  epoch 1  epoch 3
     * follower  epoch 1  epoch 2  epoch 2
     * </pre>
     *
     * <p>The follower asks about epoch 2, which the leader never had. The leader answers that epoch
     * 1 ends at 50. In the follower's log it ends at 40, so the follower truncates to 40 and asks
     * again. Truncating to 50 would keep ten records that differ from the leader's.
     *
     * @param leaderEndOffset where that epoch ends in the leader's log
     * @param ownEnd this log's largest epoch at or below the leader's, and where it ends
     */
    public long truncationOffset(
            long leaderEndOffset, Optional<OffsetAndEpoch> ownEnd, long logStart) {
        long ownEndOffset = ownEnd.isPresent() ? ownEnd.get().offset() : 0;
        return Math.max(logStart, Math.min(leaderEndOffset, ownEndOffset));
    }

    /**
     * Returns whether this replica may be repaired by a truncation: it is in neither ISR nor ELR,
     * and the epoch began after its own last entry (P19).
     */
    public boolean mayTruncateDamage(PartitionEntry partition, OptionalInt lastEpoch) {
        return mayDrop(partition) && lastEpoch.orElse(-1) < leaderEpoch;
    }

    /**
     * Returns whether this replica may truncate records that it knows to be committed (I6). Two
     * things explain that a leader lacks such records: an unclean election after this replica's
     * last entry, or a fault of this replica. In any other case the leader's disk was set back to
     * an earlier state.
     */
    public boolean mayTruncateCommitted(PartitionEntry partition, OptionalInt lastEpoch) {
        Optional<ReplicaEntry> own = partition.replicaOn(brokerId);
        boolean faulty = own.isPresent() && own.get().fault().mayLackRecords();
        boolean uncleanElectionSince = lastEpoch.orElse(-1) < partition.uncleanEpoch();
        return mayTruncateDamage(partition, lastEpoch) && (faulty || uncleanElectionSince);
    }

    /** Returns whether this replica may delete all of its records: it is in neither ISR nor ELR. */
    public boolean mayDrop(PartitionEntry partition) {
        return !partition.isr().contains(brokerId) && !partition.elr().contains(brokerId);
    }

    /**
     * Returns the offset below which this replica may serve readers after it got the leader's high
     * watermark. Returns empty if that is unknown, or if this log lacks committed records (P27).
     */
    public OptionalLong servedEnd(OptionalLong leaderHighWatermark, long logEndOffset) {
        return leaderHighWatermark.orElse(Long.MAX_VALUE) <= logEndOffset
                ? leaderHighWatermark
                : OptionalLong.empty();
    }
}
