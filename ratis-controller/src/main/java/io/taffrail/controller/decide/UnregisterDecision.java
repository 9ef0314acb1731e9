// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.UnregisterBroker;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decision to remove the registration of a broker that is dead and holds no replicas (P11). Dead
 * means fenced, so its process may only be out of contact. Such a process ends when it reaches the
 * controllers again.
 */
final class UnregisterDecision {
    private UnregisterDecision() {}

    static CommandResult decide(DecisionBuilder draft, UnregisterBroker command) {
        int brokerId = command.brokerId();
        Optional<BrokerEntry> broker = draft.image().broker(brokerId);
        if (broker.isEmpty()) {
            return draft.accept(new CommandReply.Done());
        }
        if (!broker.get().fenced()) {
            return draft.refuse(
                    LogFailure.of(
                            LogError.BROKER_ALIVE,
                            "broker " + brokerId + " is alive: stop it before you unregister it"));
        }
        List<PartitionEntry> held = new ArrayList<>();
        draft.forEachReplicaOn(brokerId, (topic, partition, replica) -> held.add(partition));
        if (!held.isEmpty()) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.BROKER_HAS_REPLICAS,
                                    "broker "
                                            + brokerId
                                            + " still holds "
                                            + held.size()
                                            + " replicas: run 'taffrail broker decommission "
                                            + brokerId
                                            + "' first")
                            .with("replica_count", held.size()));
        }
        draft.add(new MetadataChange.BrokerRemoved(brokerId));
        for (BrokerEntry.Directory directory : broker.get().directories()) {
            draft.ledger(
                    draft.ledger()
                            .withoutServed(directory.id())
                            .withSlow(directory.id(), false)
                            .withLost(directory.id(), false));
        }
        return draft.accept(new CommandReply.Done());
    }
}
