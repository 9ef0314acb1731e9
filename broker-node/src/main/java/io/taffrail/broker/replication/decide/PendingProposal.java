// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import java.util.List;
import java.util.Optional;

/**
 * Tracks a leader's request to change the ISR until the metadata shows its outcome (P9), and
 * decides when to send it again. Until then the replicas that it would add count as ISR members
 * (I7), because the controller may already have accepted it.
 */
final class PendingProposal {
    private static final long RETRY_NANOS = 100_000_000;

    private final List<Integer> members;
    private IsrProposal proposal;
    private boolean uncertain; // the result of an earlier attempt is unknown
    private boolean unsent = true;
    private long notBefore = Long.MIN_VALUE;

    PendingProposal(IsrProposal proposal) {
        this.proposal = proposal;
        this.members = proposal.isr().stream().map(IsrProposal.Member::brokerId).toList();
    }

    /**
     * Returns the brokers of the first attempt. They count as members until the proposal is settled
     * (I7).
     */
    List<Integer> members() {
        return members;
    }

    /** Returns the proposal if it has to be sent now. */
    Optional<IsrProposal> take(long now) {
        if (!unsent || now < notBefore) {
            return Optional.empty();
        }
        unsent = false;
        return Optional.of(proposal);
    }

    /** Schedules another attempt, because the result of the last one is unknown. */
    void unknown(long now) {
        uncertain = true;
        unsent = true;
        notBefore = now + RETRY_NANOS;
    }

    /**
     * Handles a refusal. Returns whether the proposal is settled.
     *
     * <p>If the result of an earlier attempt is unknown, the controller may still accept that
     * attempt, so its members keep counting. In that case the committed ISR is proposed next:
     * accepting it creates a new partition epoch, which makes the earlier attempt stale.
     */
    boolean refused(IsrProposal whatIsCommitted, long now) {
        if (!uncertain) {
            return true;
        }
        proposal = whatIsCommitted;
        unsent = true;
        notBefore = now + RETRY_NANOS;
        return false;
    }

    long partitionEpoch() {
        return proposal.partitionEpoch();
    }
}
