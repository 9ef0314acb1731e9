// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.TopicId;
import java.util.List;
import java.util.Optional;

/**
 * Holds the stored facts about a consumer group that outlast its members.
 *
 * @param generation highest one that a holder of its lease has reported (G19)
 * @param creator principal in whose share its positions count (G18)
 * @param firstAdded for each topic, the first partition that was missing when the group began to
 *     read it, in ascending order (G7)
 */
public record GroupHistoryEntry(
        int generation, Optional<String> creator, List<PartitionId> firstAdded) {
    public static final GroupHistoryEntry NONE =
            new GroupHistoryEntry(0, Optional.empty(), List.of());

    /** Returns the number of partitions that a topic had when the group began to read it. */
    public Optional<Integer> firstCount(TopicId topicId) {
        return firstAdded.stream()
                .filter(each -> each.topicId().equals(topicId))
                .map(PartitionId::partition)
                .findFirst();
    }
}
