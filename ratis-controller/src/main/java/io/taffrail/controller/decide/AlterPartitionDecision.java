// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.CommandReply.ProposalOutcome;
import io.taffrail.controller.decide.MetadataCommand.AlterPartition;
import io.taffrail.controller.decide.MetadataCommand.IsrMember;
import io.taffrail.controller.decide.MetadataCommand.Proposal;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decision on a leader's proposals for the ISR (P9). The refusal of one proposal does not affect
 * the others.
 *
 * <p>The controller cannot see the logs, so it trusts the leader that a new member has caught up.
 * It checks that this knowledge is not out of date:
 *
 * <ul>
 *   <li>A proposal is a compare-and-set on the partition epoch (KIP-497). Every accepted one raises
 *       that epoch, so of all proposals that are based on epoch 7, at most one is accepted.
 *   <li>Each member must have its present broker epoch (KIP-841, KIP-903). Otherwise a broker could
 *       catch up, restart with an empty disk, and be added by a proposal that was delayed.
 * </ul>
 */
final class AlterPartitionDecision {
    private final DecisionBuilder draft;
    private final AlterPartition command;

    private AlterPartitionDecision(DecisionBuilder draft, AlterPartition command) {
        this.draft = draft;
        this.command = command;
    }

    static CommandResult decide(DecisionBuilder draft, AlterPartition command) {
        Optional<LogFailure> stale = draft.staleBroker(command.brokerId(), command.brokerEpoch());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        AlterPartitionDecision decision = new AlterPartitionDecision(draft, command);
        List<ProposalOutcome> outcomes = new ArrayList<>();
        for (Proposal proposal : command.proposals()) {
            outcomes.add(decision.decide(proposal));
        }
        return draft.accept(new CommandReply.Proposed(outcomes));
    }

    private ProposalOutcome decide(Proposal proposal) {
        Optional<PartitionEntry> found = partition(proposal);
        if (found.isEmpty()) {
            return ProposalOutcome.refused(
                    LogFailure.of(LogError.UNKNOWN_TOPIC, "there is no such partition"));
        }
        PartitionEntry partition = found.get();
        Optional<LogFailure> refusal = checkEpochs(partition, proposal);
        if (refusal.isEmpty()) {
            refusal = checkMembers(partition, proposal);
        }
        if (refusal.isPresent()) {
            return ProposalOutcome.refused(refusal.get());
        }
        List<Integer> ineligible = ineligible(partition, proposal);
        if (!ineligible.isEmpty()) {
            LogFailure failure =
                    LogFailure.of(
                            LogError.FAILED_PRECONDITION,
                            "brokers " + ineligible + " may not be in the ISR at present");
            return new ProposalOutcome(OptionalLong.empty(), ineligible, Optional.of(failure));
        }
        return apply(partition, proposal);
    }

    private Optional<PartitionEntry> partition(Proposal proposal) {
        return draft.image().partition(proposal.topicId(), proposal.partition());
    }

    /**
     * Returns a refusal if an epoch does not match. The order of the checks matters: a leader that
     * is ahead of this controller must not get the answer that it is stale.
     */
    private Optional<LogFailure> checkEpochs(PartitionEntry partition, Proposal proposal) {
        if (proposal.leaderEpoch() > partition.leaderEpoch()
                || proposal.partitionEpoch() > partition.partitionEpoch()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.NOT_CONTROLLER,
                            "the leader has newer metadata than this controller"));
        }
        if (proposal.leaderEpoch() < partition.leaderEpoch()) {
            return Optional.of(
                    DecisionBuilder.staleEpoch(
                            "leader epoch", proposal.leaderEpoch(), partition.leaderEpoch()));
        }
        if (!partition.isLedBy(command.brokerId())) {
            return Optional.of(notLeader(partition));
        }
        if (proposal.partitionEpoch() < partition.partitionEpoch()) {
            return Optional.of(
                    DecisionBuilder.staleEpoch(
                            "partition epoch",
                            proposal.partitionEpoch(),
                            partition.partitionEpoch()));
        }
        return Optional.empty();
    }

    private LogFailure notLeader(PartitionEntry partition) {
        LogFailure refusal =
                LogFailure.of(
                                LogError.NOT_LEADER,
                                "broker " + command.brokerId() + " does not lead the partition")
                        .with("leader_epoch", partition.leaderEpoch());
        OptionalInt leader = partition.leader();
        return leader.isPresent() ? refusal.with("leader_id", leader.getAsInt()) : refusal;
    }

    /**
     * Returns a refusal if the proposed ISR is malformed, or grows while the leader is recovering
     * (P7).
     */
    private Optional<LogFailure> checkMembers(PartitionEntry partition, Proposal proposal) {
        Set<Integer> members = members(proposal);
        boolean wellFormed =
                members.size() == proposal.isr().size()
                        && members.contains(command.brokerId())
                        && members.stream().allMatch(id -> partition.replicaOn(id).isPresent());
        if (!wellFormed) {
            return Optional.of(
                    LogFailure.of(
                            LogError.INVALID_ARGUMENT,
                            "an ISR must contain its leader and only assigned replicas, each once,"
                                    + " but the proposed ISR is "
                                    + proposal.isr()));
        }
        if (partition.recovering() && !partition.isr().containsAll(members)) {
            return Optional.of(
                    LogFailure.of(
                            LogError.FAILED_PRECONDITION,
                            "the ISR cannot grow yet, because the leader is recovering from an"
                                    + " unclean election"));
        }
        return Optional.empty();
    }

    private static Set<Integer> members(Proposal proposal) {
        Set<Integer> members = new TreeSet<>();
        proposal.isr().forEach(member -> members.add(member.brokerId()));
        return members;
    }

    private List<Integer> ineligible(PartitionEntry partition, Proposal proposal) {
        return proposal.isr().stream()
                .filter(member -> !mayBeInSync(partition, member))
                .map(IsrMember::brokerId)
                .toList();
    }

    /**
     * Returns whether a broker may be in the ISR. A member that became read-only stays, because it
     * holds what it acknowledged.
     */
    private boolean mayBeInSync(PartitionEntry partition, IsrMember member) {
        Optional<BrokerEntry> found = draft.image().broker(member.brokerId());
        if (found.isEmpty()) {
            return false;
        }
        BrokerEntry broker = found.get();
        if (!broker.active() || broker.brokerEpoch() != member.brokerEpoch()) {
            return false;
        }
        if (partition.isr().contains(member.brokerId())) {
            return true;
        }
        ReplicaEntry replica = partition.replicaOn(member.brokerId()).orElseThrow();
        boolean isNeeded =
                draft.supports(FeatureLevel.FULL_JOINERS)
                        && partition.needsDespiteFullDisk(member.brokerId());
        return (isNeeded || !broker.readOnly())
                && broker.online(replica.directoryId())
                && replica.fault() == ReplicaFault.NONE;
    }

    /**
     * Applies a valid proposal, unless one of the members that it would remove takes over as
     * leader.
     */
    private ProposalOutcome apply(PartitionEntry partition, Proposal proposal) {
        TopicEntry topic = draft.image().topic(proposal.topicId()).orElseThrow().topic();
        List<Integer> isr =
                partition.replicas().stream()
                        .map(ReplicaEntry::brokerId)
                        .filter(members(proposal)::contains)
                        .toList();
        List<Integer> successors = successors(partition, isr);
        if (!successors.isEmpty()) {
            draft.change(topic, partition, change -> change.handTo(successors));
            PartitionEntry handed = partition(proposal).orElseThrow();
            if (!handed.isLedBy(command.brokerId())) {
                return ProposalOutcome.refused(notLeader(handed));
            }
        }
        draft.change(
                topic,
                partition,
                change -> {
                    change.proposeIsr(sameMembers(partition, isr) ? partition.isr() : isr);
                    // A leader withdraws an earlier proposal by proposing the present ISR (P9).
                    change.incrementEpochAnyway();
                    if (proposal.recovered()) {
                        change.recovered();
                    }
                });
        return ProposalOutcome.made(partition(proposal).orElseThrow().partitionEpoch());
    }

    private static boolean sameMembers(PartitionEntry partition, List<Integer> isr) {
        return new TreeSet<>(partition.isr()).equals(new TreeSet<>(isr));
    }

    /**
     * Returns the members that should lead instead, because the leader seems to be cut off from
     * them. They report that they cannot reach it, and without them the ISR would fall below the
     * min ISR (P9).
     *
     * <p>For example, leader 1 of the ISR 1,2,3 reaches the controller but not its followers, and
     * proposes the ISR 1. With a min ISR of 2, that would stop all writes with acks=all, although 2
     * and 3 could take them.
     */
    private List<Integer> successors(PartitionEntry partition, List<Integer> isr) {
        if (isr.size() >= partition.effectiveMinIsr()) {
            return List.of();
        }
        return partition.isr().stream()
                .filter(id -> !isr.contains(id) && command.cutOff().contains(id))
                .toList();
    }
}
