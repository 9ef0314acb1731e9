// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.FenceBroker;
import io.taffrail.controller.decide.MetadataCommand.UnfenceBroker;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import java.util.Optional;

/**
 * Decisions to fence and unfence brokers. A command that was decided for another registration or in
 * another term has no effect (P6).
 */
final class LivenessDecision {
    private LivenessDecision() {}

    static CommandResult fence(DecisionBuilder draft, FenceBroker command) {
        Optional<LogFailure> stale =
                stale(draft, command.brokerId(), command.brokerEpoch(), command.decidedTerm());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        BrokerEntry broker = draft.image().broker(command.brokerId()).orElseThrow();
        if (!broker.fenced()) {
            draft.put(broker.withFenced(true));
            leaveAll(draft, command.brokerId());
        }
        return draft.accept(new CommandReply.Done());
    }

    /** Removes a broker from all ISRs. Other replicas in sync take over its leaderships. */
    static void leaveAll(DecisionBuilder draft, int brokerId) {
        draft.forEachReplicaOn(
                brokerId,
                (topic, partition, replica) -> {
                    if (partition.isr().contains(brokerId)) {
                        draft.change(topic, partition, change -> change.leaveIsr(brokerId));
                    }
                });
    }

    static CommandResult unfence(DecisionBuilder draft, UnfenceBroker command) {
        Optional<LogFailure> stale =
                stale(draft, command.brokerId(), command.brokerEpoch(), command.decidedTerm());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        BrokerEntry broker = draft.image().broker(command.brokerId()).orElseThrow();
        if (broker.fenced()) {
            draft.put(broker.withFenced(false));
            for (BrokerEntry.Directory directory : broker.directories()) {
                draft.ledger(draft.ledger().withServed(directory.id(), command.brokerEpoch()));
            }
            draft.forEachReplicaOn(
                    command.brokerId(),
                    (topic, partition, replica) -> {
                        if (partition.leader().isEmpty()) {
                            draft.change(topic, partition, change -> {});
                        }
                    });
        }
        return draft.accept(new CommandReply.Done());
    }

    private static Optional<LogFailure> stale(
            DecisionBuilder draft, int brokerId, long brokerEpoch, long decidedTerm) {
        return draft.staleBroker(brokerId, brokerEpoch)
                .or(() ->
                        decidedTerm == draft.at().term()
                                ? Optional.empty()
                                : Optional.of(
                                        DecisionBuilder.staleEpoch(
                                                "term", decidedTerm, draft.at().term())));
    }
}
