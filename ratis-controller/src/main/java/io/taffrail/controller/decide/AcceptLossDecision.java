// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.CommandReply.PartitionOutcome;
import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides what changes when an operator accepts that partitions may have lost records (I10). It
 * removes their marks of a possible loss, elects a leader as {@code recovery=last-leader} does, and
 * lets a leader with a damaged log remove the damage.
 */
final class AcceptLossDecision {
    private AcceptLossDecision() {}

    static CommandResult decide(DecisionBuilder draft, MetadataCommand.AcceptLoss command) {
        if (!draft.supports(FeatureLevel.LOSSES)) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.FEATURE_LEVEL_TOO_LOW,
                                    "run 'taffrail cluster finalize' before you accept a loss")
                            .with("required", FeatureLevel.LOSSES));
        }
        List<PartitionOutcome> outcomes = new ArrayList<>();
        command.partitions().forEach(selector -> outcomes.add(accept(draft, selector)));
        return draft.accept(new CommandReply.Changed(outcomes));
    }

    private static PartitionOutcome accept(DecisionBuilder draft, PartitionSelector selector) {
        Optional<PartitionEntry> found = MoveDecision.find(draft, selector);
        if (found.isEmpty()) {
            return new PartitionOutcome(
                    selector, found, false, Optional.of(MoveDecision.unknown(draft, selector)));
        }
        PartitionEntry before = found.get();
        draft.acceptLoss(draft.image().topic(before.topicId()).orElseThrow().topic(), before);
        PartitionEntry after = MoveDecision.find(draft, selector).orElseThrow();
        return new PartitionOutcome(
                selector,
                Optional.of(after),
                !after.leader().equals(before.leader()),
                after.lacksCompleteReplica() ? Optional.of(noLeader()) : Optional.empty());
    }

    private static LogFailure noLeader() {
        return LogFailure.of(
                LogError.NO_ELIGIBLE_LEADER,
                "the replica with the most records may be down or lost: start the partition's"
                        + " brokers, or choose a replica with 'taffrail cluster elect --unclean'");
    }
}
