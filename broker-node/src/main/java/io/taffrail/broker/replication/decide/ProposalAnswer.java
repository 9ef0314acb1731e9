// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import java.util.List;

/**
 * Says what became of a leader's request to change the ISR: the controller accepted it, refused it,
 * or the result is unknown (P9).
 */
public sealed interface ProposalAnswer {
    /** The proposal was accepted. The new ISR arrives through the metadata feed. */
    record Made(long partitionEpoch) implements ProposalAnswer {}

    /**
     * The proposal was refused, and changed nothing.
     *
     * @param ineligible brokers that may not be in sync at present; empty if the reason is another
     *     one
     */
    record Refused(List<Integer> ineligible) implements ProposalAnswer {
        public Refused {
            ineligible = List.copyOf(ineligible);
        }
    }

    /**
     * The result is unknown: the request timed out, another controller answered, or the partition
     * epoch was old.
     */
    record Unknown() implements ProposalAnswer {}
}
