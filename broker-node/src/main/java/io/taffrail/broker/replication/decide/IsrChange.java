// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.cluster.PartitionEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Change of the ISR that a leader has proposed. The proposal is sent again while its result is
 * unknown, until the metadata shows a newer partition epoch (P9). Owned by {@link LeaderState}, and
 * used by its thread only.
 *
 * <p>A refusal does not always end a proposal. Take the ISR 1,2 at partition epoch 7:
 *
 * <ol>
 *   <li>The leader proposes 1,2,3. The request times out, but may still reach the controller.
 *   <li>The second attempt is refused, because broker 3 is fenced at that moment.
 *   <li>If the leader now stopped waiting for broker 3, the first attempt could still arrive and
 *       add it, without the records that were committed meanwhile.
 *   <li>So the leader keeps waiting, and proposes 1,2. Whichever proposal is accepted creates
 *       partition epoch 8, which makes the other one stale.
 * </ol>
 */
final class IsrChange {
    private final ClusterMembers members;

    /**
     * Brokers that the controller has refused. They are not proposed again until the metadata
     * changes (P9).
     */
    private final Set<Integer> ineligible = new TreeSet<>();

    /**
     * The only undecided proposal, or null. It is always based on the partition epoch of the
     * leader's present metadata, because {@link #onPartitionEpoch} drops it when that epoch rises.
     */
    private PendingProposal pending;

    /**
     * Whether the metadata has changed since that proposal began. A refusal then makes nobody
     * ineligible: its reason may be gone, and no further change may come to clear it.
     */
    private boolean outdated;

    IsrChange(ClusterMembers members) {
        this.members = members;
    }

    /** Returns the brokers that a pending proposal names. They may be members already (I7). */
    Collection<Integer> proposed() {
        return pending == null ? List.of() : pending.members();
    }

    /**
     * Returns whether the controller refused this broker, and the metadata has not changed since.
     */
    boolean isIneligible(int brokerId) {
        return ineligible.contains(brokerId);
    }

    /**
     * Forgets which brokers were refused. Called when the metadata changed, because the controller
     * may accept them now. That also holds for a refusal that is still in flight.
     */
    void forgetRefusals() {
        outdated = true;
        ineligible.clear();
    }

    /**
     * Drops a pending proposal that is based on an older partition epoch: it was accepted, or never
     * will be.
     */
    void onPartitionEpoch(long partitionEpoch) {
        if (pending != null && partitionEpoch > pending.partitionEpoch()) {
            pending = null;
        }
    }

    /** Returns whether no proposal is pending, so that a new one may begin. */
    boolean isIdle() {
        return pending == null;
    }

    /** Begins a new proposal. Must not be called while another one is pending. */
    void begin(PartitionEntry partition, Collection<Integer> isr, boolean recovered) {
        check(pending == null, "a change of the ISR begins while another one is pending");
        outdated = false;
        pending = new PendingProposal(proposalOf(partition, isr, recovered));
    }

    /** Returns the proposal if it has to be sent now. Each attempt is returned once. */
    Optional<IsrProposal> take(long now) {
        return pending == null ? Optional.empty() : pending.take(now);
    }

    private IsrProposal proposalOf(
            PartitionEntry partition, Collection<Integer> isr, boolean recovered) {
        List<IsrProposal.Member> proposed = new ArrayList<>();
        for (int id : isr) {
            proposed.add(new IsrProposal.Member(id, members.brokerEpoch(id).orElse(-1)));
        }
        return new IsrProposal(
                partition.topicId(),
                partition.partition(),
                partition.leaderEpoch(),
                partition.partitionEpoch(),
                proposed,
                recovered);
    }

    /**
     * Handles the controller's answer to the last attempt.
     *
     * @param partition the present state of the partition
     */
    void onAnswer(IsrProposal proposal, ProposalAnswer answer, PartitionEntry partition, long now) {
        if (pending == null || pending.partitionEpoch() != proposal.partitionEpoch()) {
            return; // the metadata has settled this proposal already
        }
        check(
                pending.partitionEpoch() == partition.partitionEpoch(),
                "the pending proposal is for partition epoch %d, but the present one is %d",
                pending.partitionEpoch(),
                partition.partitionEpoch());
        switch (answer) {
            case ProposalAnswer.Made _ -> {} // it stays pending until the metadata shows it
            case ProposalAnswer.Unknown _ -> pending.unknown(now);
            case ProposalAnswer.Refused refused -> onRefused(refused, partition, now);
        }
    }

    private void onRefused(ProposalAnswer.Refused refused, PartitionEntry partition, long now) {
        if (!outdated) {
            // A refusal that names nobody counts for all members, or it would be repeated forever.
            ineligible.addAll(
                    refused.ineligible().isEmpty() ? pending.members() : refused.ineligible());
        }
        if (pending.refused(proposalOf(partition, partition.isr(), false), now)) {
            pending = null;
        }
    }
}
