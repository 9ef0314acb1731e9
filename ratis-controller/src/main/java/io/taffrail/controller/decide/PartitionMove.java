// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.placement.ReplicaLocation;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import java.util.List;

/**
 * Starts or cancels the move (reassignment) of one partition, as part of a decision. It also
 * chooses the directories of the replicas that the move adds.
 */
record PartitionMove(DecisionBuilder draft, ReplicaPlacer placer) {
    void moveTo(TopicEntry topic, PartitionEntry partition, List<Integer> target) {
        TopicElectionSettings rules = draft.rules(topic);
        List<ReplicaEntry> replicas =
                target.stream()
                        .map(id -> partition.replicaOn(id).orElseGet(() -> created(id, rules)))
                        .toList();
        draft.change(topic, partition, change -> change.moveTo(replicas));
    }

    void cancel(TopicEntry topic, PartitionEntry partition) {
        List<Integer> formerOrder = draft.ledger().formerOrder(partition);
        draft.change(topic, partition, change -> change.cancelMove(formerOrder));
    }

    /**
     * Returns an empty replica. Under {@code flush=commit} it counts as flushed, because an empty
     * log has no records that are not on disk.
     */
    private ReplicaEntry created(int brokerId, TopicElectionSettings rules) {
        ReplicaLocation place = placer.add(brokerId);
        return new ReplicaEntry(
                brokerId,
                place.directoryId(),
                rules.flushOnCommit(),
                ReplicaFault.NONE,
                draft.at().index());
    }
}
