// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Holds the answer for the caller that proposed a {@link MetadataCommand}: a refusal, or the result
 * for that kind of command.
 */
public sealed interface CommandReply {
    /** The command was applied, or the state was already as requested. */
    record Done() implements CommandReply {}

    /** The command was refused and changed nothing. */
    record Refused(LogFailure refusal) implements CommandReply {}

    /** The broker is registered under this epoch. */
    record Registered(long brokerEpoch) implements CommandReply {}

    /** Results of the proposals, in their order. */
    record Proposed(List<ProposalOutcome> outcomes) implements CommandReply {
        public Proposed {
            outcomes = List.copyOf(outcomes);
        }
    }

    /** Results for the partitions, in the command's order. */
    record Changed(List<PartitionOutcome> outcomes) implements CommandReply {
        public Changed {
            outcomes = List.copyOf(outcomes);
        }
    }

    /**
     * Result for one partition.
     *
     * @param state the partition's present state; empty if there is no such partition
     */
    record PartitionOutcome(
            PartitionSelector partition,
            Optional<PartitionEntry> state,
            boolean leaderChanged,
            Optional<LogFailure> refusal) {}

    /**
     * The report is recorded.
     *
     * @param mayDrop true if the replica is in neither ISR nor ELR, so that it may drop bytes (P19)
     */
    record Reported(boolean mayDrop) implements CommandReply {}

    /** The allocated block of producer ids. */
    record ProducerIds(long first, int count) implements CommandReply {}

    /**
     * Result of one proposal.
     *
     * @param partitionEpoch the partition's present epoch; empty if the proposal was refused
     * @param ineligible members that may not be in the ISR at present
     */
    record ProposalOutcome(
            OptionalLong partitionEpoch, List<Integer> ineligible, Optional<LogFailure> refusal) {
        public ProposalOutcome {
            ineligible = List.copyOf(ineligible);
        }

        static ProposalOutcome made(long partitionEpoch) {
            return new ProposalOutcome(
                    OptionalLong.of(partitionEpoch), List.of(), Optional.empty());
        }

        static ProposalOutcome refused(LogFailure refusal) {
            return new ProposalOutcome(OptionalLong.empty(), List.of(), Optional.of(refusal));
        }
    }
}
