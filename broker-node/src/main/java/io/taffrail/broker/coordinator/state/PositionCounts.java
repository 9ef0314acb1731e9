// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.TopicId;
import java.util.Optional;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * Counts the memory that a coordinator's committed offsets take: in total, by topic, and by the
 * principal that created the group. The counts keep one topic or principal from taking all the room
 * (G18). Immutable.
 */
record PositionCounts(long all, PMap<TopicId, Long> byTopic, PMap<String, Long> byCreator) {
    static final PositionCounts NONE =
            new PositionCounts(0, HashTreePMap.empty(), HashTreePMap.empty());

    PositionCounts plus(TopicId topicId, long more) {
        return new PositionCounts(all + more, plus(byTopic, topicId, more), byCreator);
    }

    PositionCounts plus(Optional<String> creator, long more) {
        return creator.map(name -> new PositionCounts(all, byTopic, plus(byCreator, name, more)))
                .orElse(this);
    }

    private static <K> PMap<K, Long> plus(PMap<K, Long> counts, K key, long more) {
        long count = counts.getOrDefault(key, 0L) + more;
        return count == 0 ? counts.minus(key) : counts.plus(key, count);
    }
}
