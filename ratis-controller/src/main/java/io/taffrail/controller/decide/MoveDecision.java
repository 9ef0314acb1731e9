// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.Command.PartitionSelector;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decisions on the throttle of moves, and lookups for commands that move replicas or leaderships.
 */
final class MoveDecision {
    private MoveDecision() {}

    static Decision endThrottle(Draft draft) {
        if (draft.image().moveThrottle().isPresent() && !isAnythingMoving(draft.image())) {
            draft.add(new MetadataChange.MoveThrottleChanged(OptionalLong.empty()));
        }
        return draft.accept(new Reply.Done());
    }

    private static boolean isAnythingMoving(MetadataImage image) {
        return image.topicIdsByName().values().stream()
                .flatMap(id -> image.topic(id).orElseThrow().partitions().stream())
                .anyMatch(PartitionEntry::moving);
    }

    static void throttle(Draft draft, OptionalLong asked) {
        if (asked.isPresent() && !asked.equals(draft.image().moveThrottle())) {
            draft.add(new MetadataChange.MoveThrottleChanged(asked));
        }
    }

    static Optional<PartitionEntry> find(Draft draft, PartitionSelector selector) {
        return TopicDecision.find(draft, selector.topic(), selector.topicId())
                .flatMap(topic -> topic.partition(selector.partition()));
    }

    static PartitionSelector selector(TopicImage topic, PartitionEntry partition) {
        return new PartitionSelector(
                topic.topic().name(), Optional.of(topic.topic().topicId()), partition.partition());
    }

    static LogFailure unknown(Draft draft, PartitionSelector selector) {
        return TopicDecision.find(draft, selector.topic(), selector.topicId()).isEmpty()
                ? TopicDecision.unknown(selector.topic(), selector.topicId())
                : LogFailure.of(
                        LogError.UNKNOWN_TOPIC,
                        "topic '"
                                + selector.topic()
                                + "' has no partition "
                                + selector.partition());
    }

    static LogFailure unknownBroker(int brokerId) {
        return LogFailure.of(LogError.UNKNOWN_BROKER, "no broker " + brokerId + " is registered");
    }
}
