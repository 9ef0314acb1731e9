// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.FenceBroker;
import io.taffrail.controller.decide.MetadataCommand.UnfenceBroker;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import java.util.Optional;

/**
 * Decisions to fence and unfence brokers (P6). A fenced broker is in no ISR, and so leads nothing.
 *
 * <p>The active controller judges a broker before its command is committed. By then the broker may
 * have registered again, or another controller may be active and in contact with it. So a command
 * names the broker epoch and the Raft term of that judgement, and has no effect if either has
 * changed.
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

    /**
     * Unfences a broker, and holds an election in each of its partitions that has no leader. The
     * broker enters no other ISR here: it has to catch up first, and its leaders then propose it
     * (I8).
     */
    static CommandResult unfence(DecisionBuilder draft, UnfenceBroker command) {
        Optional<LogFailure> stale =
                stale(draft, command.brokerId(), command.brokerEpoch(), command.decidedTerm());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        BrokerEntry broker = draft.image().broker(command.brokerId()).orElseThrow();
        if (broker.fenced()) {
            draft.put(broker.withFenced(false));
            // From now on, a directory with a lower epoch is an old copy of the disk (P2).
            for (BrokerEntry.Directory directory : broker.directories()) {
                draft.ledger(draft.ledger().withServed(directory.id(), command.brokerEpoch()));
            }
            electWhereLeaderless(draft, command.brokerId());
        }
        return draft.accept(new CommandReply.Done());
    }

    private static void electWhereLeaderless(DecisionBuilder draft, int brokerId) {
        draft.forEachReplicaOn(
                brokerId,
                (topic, partition, replica) -> {
                    if (partition.leader().isEmpty()) {
                        draft.elect(topic, partition);
                    }
                });
    }

    private static Optional<LogFailure> stale(
            DecisionBuilder draft, int brokerId, long brokerEpoch, long decidedTerm) {
        Optional<LogFailure> staleBroker = draft.staleBroker(brokerId, brokerEpoch);
        if (staleBroker.isPresent()) {
            return staleBroker;
        }
        if (decidedTerm != draft.at().term()) {
            return Optional.of(DecisionBuilder.staleEpoch("term", decidedTerm, draft.at().term()));
        }
        return Optional.empty();
    }
}
