// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.taffrail.model.TopicId;
import java.util.Comparator;

/** Partition, identified without the topic's name (G10). Ordered by topic id, then by number. */
public record PartitionId(TopicId topicId, int partition) implements Comparable<PartitionId> {
    private static final Interner<PartitionId> SHARED = Interners.newWeakInterner();
    private static final Comparator<PartitionId> ORDER =
            Comparator.comparingLong((PartitionId id) -> id.topicId.mostSignificantBits())
                    .thenComparingLong(id -> id.topicId.leastSignificantBits())
                    .thenComparingInt(PartitionId::partition);

    /** Returns the equal object that all groups use, so that a position needs none of its own. */
    PartitionId shared() {
        return SHARED.intern(this);
    }

    @Override
    public int compareTo(PartitionId other) {
        return ORDER.compare(this, other);
    }
}
