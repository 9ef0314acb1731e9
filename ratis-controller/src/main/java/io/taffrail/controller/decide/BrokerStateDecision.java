// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.ChangeBrokerState;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.TopicEntry;
import java.util.Optional;

/**
 * Decision on a broker's leaderships when its disks are full, slow or failed (P10). A slow or
 * read-only replica stays in the ISR. A replica in a failed directory leaves it, as it does when
 * the broker is fenced.
 */
final class BrokerStateDecision {
    private BrokerStateDecision() {}

    static CommandResult decide(DecisionBuilder draft, ChangeBrokerState command) {
        Optional<LogFailure> stale = draft.staleBroker(command.brokerId(), command.brokerEpoch());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        BrokerEntry before = draft.image().broker(command.brokerId()).orElseThrow();
        BrokerEntry after = before.withReadOnly(command.readOnly()).withOffline(command.offline());
        ControllerOnlyState ledger = draft.ledger();
        for (BrokerEntry.Directory directory : after.directories()) {
            ledger = ledger.withSlow(directory.id(), command.slow().contains(directory.id()));
        }
        boolean slowChanged = !ledger.equals(draft.ledger());
        draft.ledger(ledger);
        if (!after.equals(before)) {
            draft.put(after);
        }
        if (slowChanged || !after.equals(before)) {
            draft.forEachReplicaOn(
                    command.brokerId(),
                    (topic, partition, replica) ->
                            reconsider(draft, after, topic, partition, replica));
        }
        return draft.accept(new CommandReply.Done());
    }

    private static void reconsider(
            DecisionBuilder draft,
            BrokerEntry broker,
            TopicEntry topic,
            PartitionEntry partition,
            ReplicaEntry replica) {
        boolean failed = !broker.online(replica.directoryId());
        if (failed && partition.isr().contains(broker.brokerId())) {
            draft.change(topic, partition, change -> change.leaveIsr(broker.brokerId()));
        } else if (partition.isLedBy(broker.brokerId())) {
            draft.elect(topic, partition); // a slow or read-only leader gives way if it can (P10)
        }
    }
}
