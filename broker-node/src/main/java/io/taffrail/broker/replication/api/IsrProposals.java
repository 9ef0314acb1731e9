// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.broker.replication.decide.IsrProposal;
import io.taffrail.broker.replication.decide.ProposalAnswer;
import java.util.function.Consumer;

/**
 * Sends a leader's proposal to change its partition's ISR to the active controller (P9). Must not
 * block.
 */
public interface IsrProposals {
    /** Sends a proposal. {@code answer} is called once for it, on any thread. */
    void propose(IsrProposal proposal, Consumer<ProposalAnswer> answer);
}
