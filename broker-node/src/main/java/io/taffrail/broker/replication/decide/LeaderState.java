// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * State machine of a partition's leader in one leader epoch. It knows what each replica has
 * acknowledged, and decides what is committed and which replicas should be in the ISR.
 *
 * <p>The leader only proposes a change of the ISR. The controller decides, and the leader learns
 * the result later, from the metadata. In between, it cannot know whom the controller would elect.
 * So it waits for the <em>maximal ISR</em>: the members in the metadata, and those that it has
 * proposed (I7, KIP-497). In this example broker 1 leads, and the min ISR is 2:
 *
 * <pre>
 *                                acknowledged by    maximal  high
 * event                          1    2    3        ISR      watermark
 * the ISR is 1,2                 120  100   90      1,2      100
 * 3 catches up, and is proposed  120  100  100      1,2,3    100
 * 2 acknowledges                 120  120  100      1,2,3    100
 * 3 acknowledges                 120  120  110      1,2,3    110
 * 3 is late, 1,2 is proposed     120  120  110      1,2,3    110
 * the metadata shows 1,2         120  120  110      1,2      120
 * </pre>
 *
 * <p>If the third line committed up to 120, the controller could accept the proposal and then elect
 * broker 3, which lacks offsets 100 to 119.
 *
 * <p>Used by one thread at a time. It has no access to the log or the network: callers report
 * events, together with the log end and the time, in nanoseconds of one clock. Some methods are not
 * final, so that simulations can plant bugs in them.
 */
public class LeaderState {
    /**
     * Time that a member with a full disk may stay behind. It is short because such a member will
     * not catch up (P10).
     */
    private static final long FULL_DISK_LAG_NANOS = Duration.ofMillis(250).toNanos();

    private final int leaderId;
    private final int leaderEpoch;

    /**
     * The leader's log end when it was elected. An earlier leader may have committed any record
     * below it, so no replica joins the ISR without all of them (I8).
     */
    private final long epochStartOffset;

    private final long lagNanos;
    private final ClusterMembers members;
    private final FollowerTracker followers;
    private final IsrChange change;

    /**
     * Newest metadata of the partition. It always names this broker as the leader, in {@link
     * #leaderEpoch}, and its partition epoch only rises. Its ISR is called the committed ISR.
     */
    private PartitionEntry partition;

    /**
     * Exclusive end of what the leader itself has stored, by the topic's flush policy. It never
     * falls. Followers may be ahead of it, because entries are sent before the leader's fsync ends.
     */
    private long acknowledged;

    /**
     * All records below this offset are committed. It never falls, and it is never above {@link
     * #acknowledged}, because the leader is a member of the ISR (I3). It may begin below {@link
     * #epochStartOffset}, because a follower learns it later than its leader did.
     */
    private long highWatermark;

    /** Whether {@link #updateLag} need not be called at present; see {@link #rest}. */
    private boolean resting;

    /**
     * Always equal to {@code partition.isContradicted()}. It is stored so that an acknowledgement
     * need not search the replicas.
     */
    private boolean contradicted;

    /** Answer to an open request. */
    public enum Opened {
        /** Accepted: the request sets the follower's acknowledged offset. */
        YES,
        /** Refused: a newer open request of the same follower was accepted before. */
        SUPERSEDED,
        /** Refused: the follower has registered again since, or its broker is unknown here. */
        STALE_BROKER,
        /** Refused: the follower is not among the partition's replicas. */
        NOT_A_REPLICA
    }

    /** Begins a leader epoch. */
    public LeaderState(LeadershipStart start) {
        this.leaderId = start.brokerId();
        this.partition = start.partition();
        this.leaderEpoch = partition.leaderEpoch();
        this.epochStartOffset = start.epochStartOffset();
        this.highWatermark = start.highWatermark();
        this.acknowledged = highWatermark;
        this.members = start.members();
        this.lagNanos = start.lag().toNanos();
        this.followers = new FollowerTracker(leaderId, members, start.now());
        this.change = new IsrChange(members);
        this.contradicted = partition.isContradicted();
        followers.assign(partition, epochStartOffset, start.now());
    }

    // Committed records

    /**
     * Returns the high watermark. All records below it are committed, and consumers read no further
     * (I4).
     */
    public final long highWatermark() {
        return highWatermark;
    }

    /**
     * Returns the high watermark that clients and followers may see. Empty until it reaches the
     * epoch's first offset, because until then records may be committed that this leader does not
     * know to be committed (KIP-207, P13).
     *
     * <p>For example, the previous leader had committed up to 100, but this one had heard only of
     * 90. Reporting 90 would show clients an end that moves backwards.
     */
    public final OptionalLong reportedHighWatermark() {
        return highWatermark >= epochStartOffset
                ? OptionalLong.of(highWatermark)
                : OptionalLong.empty();
    }

    /** Returns the number of replicas in the committed ISR. */
    public final int inSync() {
        return partition.isr().size();
    }

    /** Returns the number of in-sync replicas that appends with acks=all need (P8). */
    public final int required() {
        return partition.effectiveMinIsr();
    }

    /** Returns whether appends with acks=all are accepted. */
    public final boolean hasEnoughReplicas() {
        return inSync() >= required();
    }

    /** Returns the newest state of the partition in this epoch. */
    public final PartitionEntry partition() {
        return partition;
    }

    /**
     * Records that the leader has stored all records below {@code offset}: under {@code
     * flush=commit} they are on its disk. Returns whether the high watermark moved.
     */
    public final boolean onAcknowledged(long offset) {
        acknowledged = Math.max(acknowledged, offset);
        return advance();
    }

    /**
     * Returns the offset that must be committed before a duplicate is acknowledged: the end of the
     * original, or the log end if the offset of the original is no longer known (I4).
     */
    public long duplicateAnsweredAt(OptionalLong originalEnd, long logEndOffset) {
        return originalEnd.orElse(logEndOffset);
    }

    /**
     * Returns the exclusive end of what a follower acknowledged, or empty before its first accepted
     * open request in this epoch.
     */
    public OptionalLong acknowledgedBy(int brokerId) {
        return followers.acknowledgedBy(brokerId);
    }

    /**
     * Progress of a follower that has subscribed.
     *
     * @param acknowledged exclusive end of what it acknowledged
     * @param behindNanos time since it last had everything that the leader's log held then
     */
    public record FollowerPosition(int brokerId, long acknowledged, long behindNanos) {}

    /** Returns the progress of the followers that have subscribed in this epoch, by broker. */
    public final List<FollowerPosition> followerPositions(long now) {
        discountRest(now);
        return followers.followerPositions(now);
    }

    /** Returns the committed ISR and the replicas that a pending proposal would add (I3, I7). */
    protected Collection<Integer> maximalIsr() {
        if (change.proposed().isEmpty()) {
            return partition.isr();
        }
        Set<Integer> maximal = new TreeSet<>(partition.isr());
        maximal.addAll(change.proposed());
        return maximal;
    }

    /**
     * Returns the number of members that count for the min ISR: only the committed ones do (I3).
     */
    protected int membersThatCount() {
        return partition.isr().size();
    }

    /** Raises the high watermark as far as I3 allows. Returns whether it moved. */
    private boolean advance() {
        if (yields()) {
            return false; // the next leader would truncate what this one commits now
        }
        long byAll = Long.MAX_VALUE;
        for (int member : maximalIsr()) {
            // A member that has not subscribed in this epoch holds the high watermark back.
            long byMember = member == leaderId ? acknowledged : acknowledgedBy(member).orElse(0);
            byAll = Math.min(byAll, byMember);
        }
        check(byAll != Long.MAX_VALUE, "the ISR is empty, and must contain at least the leader");
        long before = highWatermark;
        highWatermark = HighWatermark.advance(highWatermark, byAll, membersThatCount(), required());
        check(
                highWatermark <= acknowledged,
                "high watermark %d is above what the leader acknowledged, %d",
                highWatermark,
                acknowledged);
        return highWatermark > before;
    }

    /**
     * Returns whether every replica that may be elected has this log start durably, or a later one:
     * the members, the replicas that are about to join, and the ELR (P16).
     */
    public final boolean isLogStartInSync(long logStartOffset) {
        Set<Integer> electable = new TreeSet<>(maximalIsr());
        electable.addAll(partition.elr());
        return followers.haveLogStart(electable, logStartOffset);
    }

    /**
     * Returns the offset below which every assigned replica has acknowledged and compacted (P22).
     */
    public long compactedEverywhere(long compactedHere) {
        return followers.compactedEverywhere(compactedHere);
    }

    // Followers

    /**
     * Returns whether a follower must begin again, because it lacks records that this leader has
     * deleted (P16), or because a deleted key could come back (P22).
     *
     * <p>A log has no record that a tombstone below its horizon deletes. Take a copy that began
     * under the horizon 100 and ends at 40. It needs no tombstone below 100, so it may continue
     * from a leader whose horizon is at most 100. But that leader must have applied all those
     * tombstones. Otherwise the copy would get a deleted record here, and miss its tombstone at the
     * next leader.
     */
    public boolean isOvertaken(FollowerOpenRequest open, LogRemovals here) {
        long end = open.logEndOffset();
        long horizon = open.tombstoneHorizon();
        return end < here.logStartOffset()
                || Math.max(end, horizon) < here.tombstoneHorizon()
                || Math.max(end, here.appliedEndOffset()) < horizon;
    }

    /** Returns whether to accept an open request. Changes nothing. */
    public Opened mayOpen(FollowerOpenRequest open) {
        return followers.mayOpen(open, partition);
    }

    /**
     * Begins a subscription, after the logs were found to agree up to the follower's end. Returns
     * whether the high watermark moved.
     */
    public final boolean onOpened(FollowerOpenRequest open, long logEndOffset, long now) {
        followers.get(open.brokerId()).opened(open, logEndOffset, now);
        return advance();
    }

    /**
     * Returns whether a subscription is the newest one of the follower, and of its current
     * registration.
     */
    public boolean holds(int brokerId, long brokerEpoch, long subscription) {
        return followers.hold(brokerId, brokerEpoch, subscription);
    }

    /** Handles an acknowledgement of a follower. Returns whether the high watermark moved. */
    public final boolean onAcknowledged(FollowerAck ack, long logEndOffset, long now) {
        if (!holds(ack.brokerId(), ack.brokerEpoch(), ack.subscription())) {
            return false; // an older subscription (P12)
        }
        check(
                ack.offset() <= logEndOffset,
                "broker %d acknowledged offset %d, but the log ends at %d",
                ack.brokerId(),
                ack.offset(),
                logEndOffset);
        followers.get(ack.brokerId()).acknowledged(ack, logEndOffset, now);
        return advance();
    }

    /** Notes that a follower's log has different or additional entries from {@code offset} on. */
    public final void onDiverged(int brokerId, long offset) {
        followers.diverged(brokerId, offset);
    }

    /** Returns the followers that hold committed records which this leader lacks (I6). */
    public final List<Integer> contradictedBy() {
        return partition.replicas().stream()
                .filter(this::contradicts)
                .map(ReplicaEntry::brokerId)
                .toList();
    }

    /** Returns whether a replica has reported a contradiction, and this leader knows its offset. */
    private boolean contradicts(ReplicaEntry replica) {
        return replica.fault() == ReplicaFault.CONTRADICTS
                && followers.divergedAt(replica.brokerId()).isPresent();
    }

    /**
     * Returns whether this leader commits nothing more, because a follower that could lead holds
     * committed records which this leader lacks (I6). This log is an old copy then, and the
     * follower must lead. That loses nothing as long as this leader committed nothing where the
     * logs differ. Otherwise each of the two has acknowledged records that the other lacks, and the
     * operator has to choose.
     *
     * <p>For example, the leader's disk was set back to a log that ends at 80, and a follower has
     * committed records up to 100. The logs diverge at 80. With a high watermark of 80 or less, the
     * leader yields. If it has committed new records up to 90 meanwhile, it does not.
     */
    public final boolean yields() {
        if (!contradicted) {
            return false;
        }
        for (ReplicaEntry replica : partition.replicas()) {
            if (contradicts(replica)
                    && members.serves(replica)
                    && followers.divergedAt(replica.brokerId()).getAsLong() >= highWatermark) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether this log may lack committed entries of {@code epoch} that other replicas
     * hold. A reader that is ahead of this log must then not be told that its records are gone
     * (I6). Only followers can show that this log is an old copy, so the doubt lasts while the ISR
     * is below the min ISR. It does not cover the epochs before an unclean election, whose entries
     * may really be gone.
     */
    public final boolean mayLackEntriesOf(int epoch) {
        return epoch >= partition.uncleanEpoch() && (!hasEnoughReplicas() || yields());
    }

    // Metadata

    /**
     * Applies a newer state of the same leader epoch. ISR, ELR and min ISR always change together
     * (P8). Returns whether the high watermark moved.
     */
    public final boolean onPartitionChanged(PartitionEntry changed, long logEndOffset, long now) {
        check(
                changed.leaderEpoch() == leaderEpoch && changed.isLedBy(leaderId),
                "epoch %d of broker %d is over: %s",
                leaderEpoch,
                leaderId,
                changed);
        change.forgetRefusals();
        if (changed.partitionEpoch() <= partition.partitionEpoch()) {
            return false; // older than the present state
        }
        partition = changed;
        contradicted = changed.isContradicted();
        followers.assign(changed, logEndOffset, now);
        change.onPartitionEpoch(changed.partitionEpoch());
        return advance();
    }

    /**
     * Called when the metadata of brokers changed: the controller may now accept replicas that it
     * refused before (P9). Returns whether the high watermark moved, because the follower that this
     * leader would have yielded to can no longer lead.
     */
    public final boolean onBrokersChanged() {
        change.forgetRefusals();
        return contradicted && advance();
    }

    // Proposals for the ISR

    /**
     * Updates which followers are late. Must be called regularly, because a long gap between two
     * calls counts as a pause of the leader itself.
     */
    public final void updateLag(long logEndOffset, long now) {
        discountRest(now);
        resting = false;
        followers.updateLag(logEndOffset, now);
    }

    /**
     * Begins a rest if time alone can change nothing: every replica is in sync and has every
     * record. Returns whether it did. During a rest the caller need not call {@link #updateLag}, so
     * an idle partition costs no time. It must call it again after an append or another event,
     * which ends the rest.
     */
    public final boolean rest(long logEndOffset) {
        resting =
                change.isIdle()
                        && !contradicted
                        && !partition.recovering()
                        && inSync() == partition.replicas().size()
                        && followers.haveAcknowledged(logEndOffset);
        return resting;
    }

    /** Keeps the time of a rest from counting as lag. */
    private void discountRest(long now) {
        if (resting) {
            followers.countAsCaughtUp(now);
        }
    }

    /**
     * Returns the proposal to send now, if any. Each one must be sent once, and its answer passed
     * to {@link #onAnswer}. From now on the replicas that it adds count as members (I7).
     *
     * @param logStartOffset the leader's log start, which replicas must have before they join (P16)
     */
    public final Optional<IsrProposal> takeProposal(long logStartOffset, long now) {
        discountRest(now);
        if (change.isIdle()) {
            beginChange(logStartOffset, now);
        }
        return change.take(now);
    }

    /** Returns whether a replica is outside the ISR. */
    public final boolean lacksAReplica() {
        return inSync() < partition.replicas().size();
    }

    private void beginChange(long logStartOffset, long now) {
        if (partition.recovering()) {
            change.begin(partition, partition.isr(), true); // no replica joins before that (P7)
            return;
        }
        List<Integer> wanted = wantedIsr(logStartOffset, now);
        if (wanted.size() != inSync() || !partition.isr().containsAll(wanted)) {
            change.begin(partition, wanted, false);
        }
    }

    /**
     * Returns the ISR that the partition should have now. Members with a full disk leave early,
     * unless too few members would be left for acks=all (P10).
     */
    private List<Integer> wantedIsr(long logStartOffset, long now) {
        List<Integer> wanted =
                membersInTime(logStartOffset, now, Math.min(lagNanos, FULL_DISK_LAG_NANOS));
        return wanted.size() >= required() ? wanted : membersInTime(logStartOffset, now, lagNanos);
    }

    /**
     * Returns the members that are not late, and the other replicas that are not late and may join.
     */
    private List<Integer> membersInTime(long logStartOffset, long now, long fullDiskLagNanos) {
        List<Integer> wanted = new ArrayList<>(inSync());
        for (ReplicaEntry replica : partition.replicas()) {
            int id = replica.brokerId();
            long lag = hasFullDisk(id) ? fullDiskLagNanos : lagNanos;
            boolean inTime = id == leaderId || now - followers.get(id).caughtUpAt() <= lag;
            if (inTime && (partition.isr().contains(id) || mayJoin(id, logStartOffset))) {
                wanted.add(id);
            }
        }
        return wanted;
    }

    private boolean hasFullDisk(int brokerId) {
        return members.isAlive(brokerId) && !members.mayJoin(brokerId);
    }

    /**
     * Returns whether a replica may join the ISR. What it acknowledged must have reached the high
     * watermark and the epoch's first offset (I8). It must also have the log start, because as a
     * leader it would otherwise bring deleted records back (P16).
     */
    protected boolean mayJoin(int brokerId, long logStartOffset) {
        long byReplica = acknowledgedBy(brokerId).orElse(-1);
        return byReplica >= highWatermark
                && byReplica >= epochStartOffset
                && followers.haveLogStart(List.of(brokerId), logStartOffset)
                && followers.isCurrent(brokerId)
                && (members.mayJoin(brokerId)
                        || (hasFullDisk(brokerId) && partition.needsDespiteFullDisk(brokerId)))
                && partition.replicaOn(brokerId).orElseThrow().fault() == ReplicaFault.NONE
                && !change.isIneligible(brokerId);
    }

    /** Handles the controller's answer to the last proposal (P9). */
    public void onAnswer(IsrProposal proposal, ProposalAnswer answer, long now) {
        change.onAnswer(proposal, answer, partition, now);
    }

    @Override
    public String toString() {
        return "broker "
                + leaderId
                + " leads in epoch "
                + leaderEpoch
                + ", high watermark "
                + highWatermark
                + ", isr "
                + partition.isr();
    }
}
