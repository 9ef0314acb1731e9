// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.TopicId;
import java.util.List;

/** Question to the leaders of a topic: at which offsets does a group start? */
public record StartQuery(
        String groupId, TopicId topicId, List<Integer> partitions, GroupStart start) {
    /** Returns the memory that is set aside for the positions until the leaders answer (G18). */
    public long bytes() {
        return (long) partitions.size() * GroupHeapSizes.CLAIM;
    }

    public List<PartitionId> ids() {
        return partitions.stream().map(partition -> new PartitionId(topicId, partition)).toList();
    }
}
