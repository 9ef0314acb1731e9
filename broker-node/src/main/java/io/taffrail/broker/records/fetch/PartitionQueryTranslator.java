// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Builds a {@link PartitionQuery} from the topic, partition, topic id and leader epoch in a
 * client's request, and refuses invalid values.
 */
final class PartitionQueryTranslator {
    private PartitionQueryTranslator() {}

    /**
     * Returns the query for a request's partition.
     *
     * @param knownEpoch leader epoch that the client has read from. If it is newer than {@code
     *     leaderEpoch}, the newer one counts (P14)
     */
    static PartitionQuery of(
            String topic,
            int partition,
            String topicId,
            boolean hasLeaderEpoch,
            int leaderEpoch,
            OptionalInt knownEpoch)
            throws RefusedException {
        if (topic.isEmpty()) {
            throw RefusedException.invalidArgument("topic", "must not be empty");
        }
        OptionalInt named = hasLeaderEpoch ? OptionalInt.of(leaderEpoch) : OptionalInt.empty();
        return new PartitionQuery(topic, partition, topicId(topicId), newer(named, knownEpoch));
    }

    private static OptionalInt newer(OptionalInt one, OptionalInt other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.isPresent() ? one : other;
        }
        return OptionalInt.of(Math.max(one.getAsInt(), other.getAsInt()));
    }

    private static Optional<TopicId> topicId(String text) throws RefusedException {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(TopicId.parse(text));
        } catch (IllegalArgumentException e) {
            throw RefusedException.invalidArgument("topic_id", "'" + text + "' is not a topic id");
        }
    }
}
