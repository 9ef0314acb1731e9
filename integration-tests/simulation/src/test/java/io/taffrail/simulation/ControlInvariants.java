// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.MetadataCommand.AlterPartition;
import io.taffrail.controller.decide.MetadataCommand.Proposal;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.simulation.raft.Decisions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks every decision of the controllers by the state before and after it. Epochs rise (I1) and
 * clean elections are clean (I5). Only the leader of the current epoch adds ISR members, and only
 * as they are registered now (I7, I8). The ELR follows P7 and P8.
 */
final class ControlInvariants {
    private final Consumer<String> violated;

    ControlInvariants(Consumer<String> violated) {
        this.violated = violated;
    }

    /** Returns the same decisions, and checks each of them. */
    Decisions observed(Decisions decisions) {
        return (state, command, at, timeMs) -> {
            CommandResult decision = decisions.decide(state, command, at, timeMs);
            check(state, command, decision);
            return decision;
        };
    }

    private void check(ControllerState state, MetadataCommand command, CommandResult decision) {
        MetadataImage image = state.image();
        for (MetadataChange change : decision.changes()) {
            MetadataImage before = image;
            image = image.apply(change);
            if (change instanceof MetadataChange.PartitionChanged changed) {
                PartitionEntry to = changed.partition();
                Optional<PartitionEntry> from = before.partition(to.topicId(), to.partition());
                from.ifPresent(known -> check(known, to, before, command));
            }
        }
    }

    private void check(
            PartitionEntry from, PartitionEntry to, MetadataImage image, MetadataCommand command) {
        List<String> wrong = new ArrayList<>();
        boolean elected = !to.leader().equals(from.leader());
        if (to.leaderEpoch() < from.leaderEpoch() + (elected ? 1 : 0)
                || to.partitionEpoch() <= from.partitionEpoch()) {
            wrong.add("I1: epochs do not rise");
        }
        Set<Integer> inSync = new HashSet<>(from.isr());
        for (int joined : without(to.isr(), from.isr())) {
            if (isProposed(joined, from, image, command)) {
                inSync.add(joined);
            } else if (!to.isLedBy(joined)) {
                wrong.add("I7, I8: broker " + joined + " joins, and its leader did not say so");
            }
        }
        if (elected && to.leader().isPresent() && !to.recovering()) {
            checkCleanElection(from, inSync, to, wrong);
        }
        checkElr(from, to, wrong);
        if (!wrong.isEmpty()) {
            violated.accept("%s: %s became %s by %s".formatted(wrong, from, to, command));
        }
    }

    private static void checkCleanElection(
            PartitionEntry from, Set<Integer> inSync, PartitionEntry to, List<String> wrong) {
        int leader = to.leader().orElseThrow();
        boolean fromElr = from.elr().contains(leader) && to.isr().equals(List.of(leader));
        boolean contradicted = // I6: the leader before it turned out to have an old copy
                from.replicaOn(leader)
                        .filter(replica -> replica.fault() == ReplicaFault.CONTRADICTS)
                        .isPresent();
        if (!inSync.contains(leader) && !fromElr && !contradicted) {
            wrong.add("I5: broker " + leader + " may lack what is committed, and leads");
        }
    }

    private static Set<Integer> without(List<Integer> members, List<Integer> others) {
        Set<Integer> rest = new HashSet<>(members);
        others.forEach(rest::remove);
        return rest;
    }

    private static boolean isProposed(
            int joined, PartitionEntry from, MetadataImage image, MetadataCommand command) {
        return command instanceof AlterPartition alter
                && from.isLedBy(alter.brokerId())
                && isRegistered(image, alter.brokerId(), alter.brokerEpoch())
                && alter.proposals().stream()
                        .filter(proposal -> isFor(proposal, from))
                        .flatMap(proposal -> proposal.isr().stream())
                        .anyMatch(member ->
                                member.brokerId() == joined
                                        && isRegistered(image, joined, member.brokerEpoch()));
    }

    private static boolean isFor(Proposal proposal, PartitionEntry partition) {
        return proposal.topicId().equals(partition.topicId())
                && proposal.partition() == partition.partition()
                && proposal.leaderEpoch() == partition.leaderEpoch();
    }

    private static boolean isRegistered(MetadataImage image, int broker, long brokerEpoch) {
        return image.broker(broker)
                .filter(BrokerEntry::active)
                .filter(entry -> entry.brokerEpoch() == brokerEpoch)
                .isPresent();
    }

    private static void checkElr(PartitionEntry from, PartitionEntry to, List<String> wrong) {
        Set<Integer> known = new HashSet<>(from.isr());
        known.addAll(from.elr());
        if (!known.containsAll(to.elr()) || to.elr().stream().anyMatch(to.isr()::contains)) {
            wrong.add("P7: the ELR is not of those who were complete");
        }
        if (!to.elr().isEmpty() && to.isr().size() >= to.effectiveMinIsr()) {
            wrong.add("P8: there is an ELR beside an ISR that is large enough");
        }
    }
}
