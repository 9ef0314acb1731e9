// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Lets the leader of the controllers' quorum change its members, transfer its leadership, or step
 * down. A future fails with a {@link io.taffrail.controller.quorum.NotActiveException} if this
 * member does not lead, or with a {@link QuorumChangeException}.
 */
public interface QuorumReconfiguration {
    /** Returns the voting members, as far as this one knows. */
    List<QuorumVoter> peers();

    /**
     * Replaces the group by another one in a single change. New members catch up first. Completes
     * when the change is committed.
     *
     * @param from names of the members that the group must still have
     */
    CompletableFuture<Void> change(List<RaftPeerName> from, List<QuorumVoter> to);

    /** Transfers leadership to another member. Completes when that member leads. */
    CompletableFuture<Void> transferTo(RaftPeerName name);

    /**
     * Ends this member's leadership without choosing a successor. Completes when it no longer
     * leads.
     */
    CompletableFuture<Void> stepDown();
}
