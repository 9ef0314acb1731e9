// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.CommandReply.PartitionOutcome;
import io.taffrail.controller.decide.MetadataCommand.ElectLeaders;
import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Decides a client's request to elect leaders for some partitions, or for those whose preferred
 * replica could lead but does not (P7). A clean election favours the broker that the request names,
 * or else the replicas in their assigned order. An unclean one may lose records: it finds a leader
 * for a partition that has none, or lets the operator choose when another replica has committed
 * records that the leader lacks (I6). {@link LeaderElection} ranks the replicas.
 */
final class ElectLeadersDecision {
    private final DecisionBuilder draft;
    private final ElectLeaders command;

    private ElectLeadersDecision(DecisionBuilder draft, ElectLeaders command) {
        this.draft = draft;
        this.command = command;
    }

    static CommandResult decide(DecisionBuilder draft, ElectLeaders command) {
        ElectLeadersDecision decision = new ElectLeadersDecision(draft, command);
        List<PartitionSelector> asked =
                command.partitions().isEmpty()
                        ? MisplacedLeaders.selectors(draft, NewPartitionAssignments.MAX_PARTITIONS)
                        : command.partitions();
        List<PartitionOutcome> outcomes = new ArrayList<>();
        for (PartitionSelector selector : asked) {
            PartitionOutcome outcome = decision.decide(selector);
            if (!command.partitions().isEmpty() || outcome.leaderChanged()) {
                outcomes.add(outcome);
            }
        }
        return draft.accept(new CommandReply.Changed(outcomes));
    }

    private PartitionOutcome decide(PartitionSelector selector) {
        Optional<PartitionEntry> found = MoveDecision.find(draft, selector);
        if (found.isEmpty()) {
            LogFailure unknown = MoveDecision.unknown(draft, selector);
            return new PartitionOutcome(selector, Optional.empty(), false, Optional.of(unknown));
        }
        PartitionEntry before = found.get();
        Optional<LogFailure> refused = elect(before);
        PartitionEntry after = MoveDecision.find(draft, selector).orElseThrow();
        return new PartitionOutcome(
                selector,
                Optional.of(after),
                !after.leader().equals(before.leader()),
                refused.or(() -> refusal(after)));
    }

    /**
     * Runs an election. Returns the reason if it could not be held, or empty if it was held, even
     * if it changed nothing.
     */
    private Optional<LogFailure> elect(PartitionEntry partition) {
        TopicEntry topic = draft.image().topic(partition.topicId()).orElseThrow().topic();
        List<Integer> heirs =
                command.leader().isPresent()
                        ? List.of(command.leader().getAsInt())
                        : partition.replicas().stream().map(ReplicaEntry::brokerId).toList();
        if (!command.unclean()) {
            draft.change(topic, partition, change -> change.handTo(heirs));
        } else if (partition.leader().isEmpty()) {
            if (draft.supports(FeatureLevel.CONTRADICTIONS)
                    && command.leader().isPresent()
                    && !serves(partition, heirs.get(0))) {
                return Optional.of(cannotLead(heirs.get(0)));
            }
            if (draft.supports(FeatureLevel.LOSSES)
                    && command.leader().isPresent()
                    && partition.lacksCompleteReplica()
                    && !partition.hasFault(heirs.get(0), ReplicaFault.LOST)) {
                return choose(topic, partition); // an election would prefer the best suspect
            }
            draft.changeUncleanly(topic, partition, change -> change.handTo(heirs));
        } else if (partition.isContradicted()) {
            return choose(topic, partition);
        }
        return Optional.empty();
    }

    /**
     * Elects the replica whose records the operator wants to keep (I6). Never elects another one
     * instead, because that would lose these records.
     */
    private Optional<LogFailure> choose(TopicEntry topic, PartitionEntry partition) {
        if (command.leader().isEmpty()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.LEADER_CHOICE_REQUIRED,
                            "another replica has committed records that the leader lacks: name the"
                                    + " replica whose records you want to keep"));
        }
        int wanted = command.leader().getAsInt();
        if (partition.hasFault(wanted, ReplicaFault.LOST) || !serves(partition, wanted)) {
            return Optional.of(cannotLead(wanted));
        }
        draft.change(topic, partition, change -> change.choose(wanted));
        return Optional.empty();
    }

    private boolean serves(PartitionEntry partition, int brokerId) {
        ReplicaEligibility eligibility =
                new ReplicaEligibility(draft.image(), draft.ledger().slow());
        return partition.replicaOn(brokerId).filter(eligibility::serves).isPresent();
    }

    /**
     * Returns the refusal if the replica that the operator named cannot lead. No other is elected
     * instead, because the operator wants the records of this one.
     */
    private static LogFailure cannotLead(int brokerId) {
        return LogFailure.of(
                LogError.LEADER_NOT_ELIGIBLE,
                String.format(
                        "broker %d cannot lead at present, so nothing was changed: it must be alive"
                                + " and have a replica on a working disk",
                        brokerId));
    }

    private Optional<LogFailure> refusal(PartitionEntry after) {
        OptionalInt wanted = command.leader();
        if (wanted.isPresent() && !after.leader().equals(wanted)) {
            return Optional.of(
                    LogFailure.of(
                            LogError.LEADER_NOT_ELIGIBLE,
                            String.format(
                                    "broker %d may not lead: the replicas are %s, the ISR is %s and"
                                            + " the ELR is %s",
                                    wanted.getAsInt(), ids(after), after.isr(), after.elr())));
        }
        return after.leader().isPresent()
                ? Optional.empty()
                : Optional.of(
                        LogFailure.of(
                                LogError.NO_ELIGIBLE_LEADER,
                                String.format(
                                        "no replica may lead: none of %s is alive%s",
                                        ids(after), command.unclean() ? "" : " and in sync")));
    }

    private static List<Integer> ids(PartitionEntry partition) {
        return partition.replicas().stream().map(ReplicaEntry::brokerId).toList();
    }
}
