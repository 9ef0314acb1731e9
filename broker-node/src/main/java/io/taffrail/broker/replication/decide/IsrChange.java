// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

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
 */
final class IsrChange {
    private final ClusterMembers members;
    private final Set<Integer> ineligible = new TreeSet<>(); // until the metadata changes (P9)
    private PendingProposal pending; // null if there is none
    private boolean outdated; // the metadata has changed since that proposal began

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
            return; // the metadata was faster
        }
        if (answer instanceof ProposalAnswer.Unknown) {
            pending.unknown(now);
        } else if (answer instanceof ProposalAnswer.Refused refused) {
            if (!outdated) {
                // A refusal without a reason counts for all members, so that it does not loop.
                ineligible.addAll(
                        refused.ineligible().isEmpty() ? pending.members() : refused.ineligible());
            }
            if (pending.refused(proposalOf(partition, partition.isr(), false), now)) {
                pending = null;
            }
        }
    }
}
