// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import io.taffrail.model.TopicId;
import java.util.List;

/**
 * Proposal of a leader to the controller to change the ISR (KIP-497).
 *
 * @param partitionEpoch version of the partition's metadata that the proposal is based on
 * @param isr the proposed ISR
 * @param recovered whether the leader has opened its epoch after an unclean election
 */
public record IsrProposal(
        TopicId topicId,
        int partition,
        int leaderEpoch,
        long partitionEpoch,
        List<Member> isr,
        boolean recovered) {
    /**
     * Proposed member, with its registration at the time when it reached the high watermark
     * (KIP-903).
     *
     * @param brokerEpoch epoch of that registration in the leader's metadata
     */
    public record Member(int brokerId, long brokerEpoch) {}

    public IsrProposal {
        isr = List.copyOf(isr);
    }
}
