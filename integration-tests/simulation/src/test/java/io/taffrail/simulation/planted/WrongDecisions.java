// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.MetadataCommand.AlterPartition;
import io.taffrail.controller.decide.MetadataCommand.IsrMember;
import io.taffrail.controller.decide.MetadataCommand.Proposal;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Wrong controllers: they do not compare a leader's knowledge with the present state. */
final class WrongDecisions {
    private WrongDecisions() {}

    /** Accepts new ISR members as if each proposal named their present processes. */
    static CommandResult ignoringBrokerEpochs(
            ControllerState state, MetadataCommand command, MetadataVersion at, long timeMs) {
        return state.decide(believed(command, proposal -> ofNow(state, proposal)), at, timeMs);
    }

    private static MetadataCommand believed(
            MetadataCommand command, UnaryOperator<Proposal> belief) {
        return command instanceof AlterPartition alter
                ? new AlterPartition(
                        alter.brokerId(),
                        alter.brokerEpoch(),
                        alter.proposals().stream().map(belief).toList(),
                        alter.cutOff())
                : command;
    }

    private static Proposal ofNow(ControllerState state, Proposal proposal) {
        return with(
                proposal,
                proposal.partitionEpoch(),
                proposal.isr().stream().map(member -> ofNow(state, member)).toList());
    }

    private static IsrMember ofNow(ControllerState state, IsrMember member) {
        return state.image()
                .broker(member.brokerId())
                .map(broker -> new IsrMember(broker.brokerId(), broker.brokerEpoch()))
                .orElse(member);
    }

    private static Proposal with(Proposal proposal, long partitionEpoch, List<IsrMember> isr) {
        return new Proposal(
                proposal.topicId(),
                proposal.partition(),
                proposal.leaderEpoch(),
                partitionEpoch,
                isr,
                proposal.recovered());
    }

    /** Accepts proposals that are based on an old state of the partition. */
    static CommandResult ignoringPartitionEpochs(
            ControllerState state, MetadataCommand command, MetadataVersion at, long timeMs) {
        return state.decide(believed(command, proposal -> renewed(state, proposal)), at, timeMs);
    }

    private static Proposal renewed(ControllerState state, Proposal proposal) {
        return now(state, proposal)
                .filter(now -> isOfThisLeader(now, proposal))
                .map(now -> with(proposal, now.partitionEpoch(), proposal.isr()))
                .orElse(proposal);
    }

    private static Optional<PartitionEntry> now(ControllerState state, Proposal proposal) {
        return state.image().partition(proposal.topicId(), proposal.partition());
    }

    private static boolean isOfThisLeader(PartitionEntry now, Proposal proposal) {
        return now.leaderEpoch() == proposal.leaderEpoch()
                && now.partitionEpoch() > proposal.partitionEpoch();
    }

    /** Accepts proposals of former leaders. */
    static CommandResult ignoringLeaderEpochs(
            ControllerState state, MetadataCommand command, MetadataVersion at, long timeMs) {
        if (!(command instanceof AlterPartition alter)) {
            return state.decide(command, at, timeMs);
        }
        MetadataImage believed = state.image();
        for (Proposal proposal : alter.proposals()) {
            Optional<PartitionEntry> now =
                    now(state, proposal)
                            .filter(each -> each.leaderEpoch() > proposal.leaderEpoch());
            if (now.isPresent()) {
                believed =
                        believed.apply(
                                new MetadataChange.PartitionChanged(
                                        led(now.get(), alter.brokerId(), proposal)));
            }
        }
        CommandResult decision =
                new ControllerState(believed, state.ledger()).decide(command, at, timeMs);
        return new CommandResult(
                decision.changes().stream().map(change -> later(change, state)).toList(),
                decision.ledger(),
                decision.reply());
    }

    private static PartitionEntry led(PartitionEntry now, int leader, Proposal proposal) {
        TreeSet<Integer> isr = new TreeSet<>(now.isr());
        isr.add(leader);
        return with(
                now,
                OptionalInt.of(leader),
                new ArrayList<>(isr),
                proposal.leaderEpoch(),
                proposal.partitionEpoch());
    }

    /** Returns the change with epochs that continue from the present ones. */
    private static MetadataChange later(MetadataChange change, ControllerState state) {
        if (!(change instanceof MetadataChange.PartitionChanged changed)) {
            return change;
        }
        PartitionEntry to = changed.partition();
        PartitionEntry from = state.image().partition(to.topicId(), to.partition()).orElseThrow();
        boolean another = !to.leader().equals(from.leader());
        return new MetadataChange.PartitionChanged(
                with(
                        to,
                        to.leader(),
                        to.isr(),
                        from.leaderEpoch() + (another ? 1 : 0),
                        from.partitionEpoch() + 1));
    }

    private static PartitionEntry with(
            PartitionEntry entry,
            OptionalInt leader,
            List<Integer> isr,
            int leaderEpoch,
            long partitionEpoch) {
        return new PartitionEntry(
                entry.topicId(),
                entry.partition(),
                entry.replicas(),
                leader,
                leaderEpoch,
                partitionEpoch,
                isr,
                entry.elr(),
                entry.lastKnown(),
                entry.effectiveMinIsr(),
                entry.recovering(),
                entry.adding(),
                entry.removing(),
                entry.uncleanEpoch(),
                entry.loss(),
                entry.salvageEpoch());
    }
}
