// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.DecommissionBroker;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Decision to start or cancel a broker's decommissioning. {@link DrainDecision} starts the moves
 * themselves, a few at a time.
 */
final class DecommissionDecision {
    private DecommissionDecision() {}

    static CommandResult decide(DecisionBuilder draft, DecommissionBroker command) {
        int brokerId = command.brokerId();
        Optional<BrokerEntry> broker = draft.image().broker(brokerId);
        if (broker.isEmpty()) {
            return draft.refuse(MoveDecision.unknownBroker(brokerId));
        }
        MoveDecision.throttle(draft, command.throttle());
        boolean leaves = !command.cancel();
        if (broker.get().decommissioning() != leaves) {
            draft.put(broker.get().withDecommissioning(leaves));
        }
        // Without a decommissioning, moves off the broker are those of an operator.
        if (command.cancel()
                && (broker.get().decommissioning() || !draft.supports(FeatureLevel.ENDING_MOVES))) {
            cancelMovesOff(draft, brokerId);
        }
        return draft.accept(new CommandReply.Done());
    }

    /** Cancels the moves off a broker. Moves whose added replicas are needed continue (P11). */
    private static void cancelMovesOff(DecisionBuilder draft, int brokerId) {
        PartitionMove moving = new PartitionMove(draft, new ReplicaPlacer(draft.image()));
        Set<TopicId> touched = new LinkedHashSet<>();
        draft.forEachReplicaOn(
                brokerId,
                (topic, partition, replica) -> {
                    if (partition.removing().contains(brokerId)
                            && ReassignDecision.tooFewLeft(partition, partition.adding())
                                    .isEmpty()) {
                        moving.cancel(topic, partition);
                        touched.add(topic.topicId());
                    }
                });
        if (draft.supports(FeatureLevel.ENDING_MOVES)) {
            touched.forEach(topicId -> ReassignDecision.adoptReplicationFactor(draft, topicId));
        }
    }
}
