// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.TopicId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * State of a partition in the cluster's metadata. Leaders must take ISR, ELR and min ISR from the
 * same state (P8).
 *
 * @param replicas replicas in assignment order; the first one is the preferred leader
 * @param leader broker id of the leader; empty if there is no leader at present
 * @param leaderEpoch number that rises with every change of the leader, starting at 0
 * @param partitionEpoch number that rises with every change of this state, starting at 0
 * @param isr broker ids of the in-sync replicas
 * @param elr broker ids of replicas outside the ISR that hold every committed record (KIP-966)
 * @param lastKnown replicas that were the last complete ones, while ISR and ELR are empty
 * @param effectiveMinIsr minimum of min.insync.replicas and the target replication factor
 * @param recovering whether the leader was elected although records may be lost. The ISR does not
 *     grow yet.
 * @param adding brokers whose replicas a reassignment adds
 * @param removing brokers whose replicas a reassignment removes
 * @param uncleanEpoch last leader epoch that began with an unclean election, or 0. A leader may
 *     lack committed records only from earlier epochs (I6).
 * @param loss possible loss that no operator has accepted yet
 * @param salvageEpoch last leader epoch that began because an operator accepted damage, or 0. Its
 *     leader first removes the damage from its log (P19).
 */
public record PartitionEntry(
        TopicId topicId,
        int partition,
        List<ReplicaEntry> replicas,
        OptionalInt leader,
        int leaderEpoch,
        long partitionEpoch,
        List<Integer> isr,
        List<Integer> elr,
        List<ReplicaEntry> lastKnown,
        int effectiveMinIsr,
        boolean recovering,
        List<Integer> adding,
        List<Integer> removing,
        int uncleanEpoch,
        Optional<PossibleLoss> loss,
        int salvageEpoch) {
    public PartitionEntry {
        replicas = List.copyOf(replicas);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        lastKnown = List.copyOf(lastKnown);
        adding = List.copyOf(adding);
        removing = List.copyOf(removing);
        check(
                leader.isEmpty() || isr.contains(leader.getAsInt()),
                "the leader %s is not in the ISR %s",
                leader,
                isr);
    }

    /** Creates the state of a partition that never had an unclean election. */
    public PartitionEntry(
            TopicId topicId,
            int partition,
            List<ReplicaEntry> replicas,
            OptionalInt leader,
            int leaderEpoch,
            long partitionEpoch,
            List<Integer> isr,
            List<Integer> elr,
            List<ReplicaEntry> lastKnown,
            int effectiveMinIsr,
            boolean recovering,
            List<Integer> adding,
            List<Integer> removing) {
        this(
                topicId,
                partition,
                replicas,
                leader,
                leaderEpoch,
                partitionEpoch,
                isr,
                elr,
                lastKnown,
                effectiveMinIsr,
                recovering,
                adding,
                removing,
                0,
                Optional.empty(),
                0);
    }

    /** Returns whether the leader's log is damaged. No sound replica is in sync then (P19). */
    public boolean hasDamagedLeader() {
        return leader.isPresent() && hasFault(leader.getAsInt(), ReplicaFault.CORRUPT);
    }

    /**
     * Returns an offset at or below the log end of a damaged leader that has lost its last records.
     * Empty for any other leader.
     */
    public OptionalLong endOfShortenedLeader() {
        return loss.filter(
                        mark -> hasDamagedLeader() && mark.cause() == PossibleLoss.Cause.SHORT_LOG)
                .map(mark -> OptionalLong.of(mark.fromOffset().orElse(0)))
                .orElse(OptionalLong.empty());
    }

    /**
     * Returns whether there is no leader, and no replica that is known to have all committed
     * records.
     */
    public boolean lacksCompleteReplica() {
        return isr.isEmpty() && elr.stream().allMatch(id -> hasFault(id, ReplicaFault.SUSPECT));
    }

    /** Returns whether the log of every replica is missing. */
    public boolean hasLostAllLogs() {
        return replicas.stream().allMatch(replica -> replica.fault() == ReplicaFault.LOST);
    }

    /** Returns whether the present epoch began because an operator accepted damage. */
    public boolean isInSalvageEpoch() {
        return salvageEpoch > 0 && salvageEpoch == leaderEpoch;
    }

    /** Returns whether a broker has a replica with this fault. */
    public boolean hasFault(int brokerId, ReplicaFault fault) {
        return replicaOn(brokerId).filter(replica -> replica.fault() == fault).isPresent();
    }

    /** Returns whether a replica holds committed records that the leader lacks (I6). */
    public boolean isContradicted() {
        return replicas.stream().anyMatch(replica -> replica.fault() == ReplicaFault.CONTRADICTS);
    }

    /** Returns the replica on a broker, or empty if there is none. */
    public Optional<ReplicaEntry> replicaOn(int brokerId) {
        return replicas.stream().filter(replica -> replica.brokerId() == brokerId).findFirst();
    }

    /** Returns whether appends with acks=all fail, because the ISR is too small (P8). */
    public boolean isUnderMinIsr() {
        return isr.size() < effectiveMinIsr;
    }

    /**
     * Returns whether a read-only broker may join the ISR. Below the min ISR, a new leader never
     * learns its high watermark. Nobody could then read or trim to the end after a restart of all
     * brokers on full disks (P10).
     */
    public boolean needsDespiteFullDisk(int brokerId) {
        return isUnderMinIsr() && !adding.contains(brokerId);
    }

    /** Returns whether a replica is out of sync; see {@link #isOutOfSync}. */
    public boolean isUnderReplicated() {
        return replicas.stream().anyMatch(this::isOutOfSync);
    }

    /**
     * Returns whether a replica is out of sync. Replicas that a reassignment adds do not count,
     * because the others are complete until the new ones have caught up.
     */
    public boolean isOutOfSync(ReplicaEntry replica) {
        return !isr.contains(replica.brokerId()) && !adding.contains(replica.brokerId());
    }

    /** Returns whether a reassignment is in progress. */
    public boolean moving() {
        return !adding.isEmpty() || !removing.isEmpty();
    }

    /**
     * Returns the brokers that have the replicas when the present reassignment is complete, with
     * the preferred leader first.
     */
    public List<Integer> target() {
        // A stream would be slow here, because each placement calls this for every partition.
        List<Integer> target = new ArrayList<>(replicas.size());
        for (ReplicaEntry replica : replicas) {
            if (!removing.contains(replica.brokerId())) {
                target.add(replica.brokerId());
            }
        }
        return List.copyOf(target);
    }

    public boolean isLedBy(int brokerId) {
        return leader.isPresent() && leader.getAsInt() == brokerId;
    }
}
