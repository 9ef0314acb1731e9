// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Sets the bandwidth limit (throttle) for replica reassignments, and removes it once they have
 * ended. It also has the partition lookups and errors that the commands which move replicas or
 * leaderships share.
 */
public final class MoveDecision {
    private MoveDecision() {}

    static CommandResult endThrottle(DecisionBuilder draft) {
        boolean needed =
                isAnythingMoving(draft.image())
                        || (draft.supports(FeatureLevel.ENDING_MOVES)
                                && areMovesToCome(draft.image()));
        if (draft.image().moveThrottle().isPresent() && !needed) {
            draft.add(new MetadataChange.MoveThrottleChanged(OptionalLong.empty()));
        }
        return draft.accept(new CommandReply.Done());
    }

    /** Returns whether a broker that is being decommissioned still has replicas. */
    public static boolean areMovesToCome(MetadataImage image) {
        return image.brokers().stream()
                .filter(BrokerEntry::decommissioning)
                .map(BrokerEntry::brokerId)
                .anyMatch(id -> partitions(image).anyMatch(each -> each.replicaOn(id).isPresent()));
    }

    private static boolean isAnythingMoving(MetadataImage image) {
        return partitions(image).anyMatch(PartitionEntry::moving);
    }

    private static Stream<PartitionEntry> partitions(MetadataImage image) {
        return DecisionBuilder.topics(image).stream().flatMap(topic -> topic.partitions().stream());
    }

    static void throttle(DecisionBuilder draft, OptionalLong asked) {
        if (asked.isPresent() && !asked.equals(draft.image().moveThrottle())) {
            draft.add(new MetadataChange.MoveThrottleChanged(asked));
        }
    }

    static Optional<PartitionEntry> find(DecisionBuilder draft, PartitionSelector selector) {
        return TopicDecision.find(draft, selector.topic(), selector.topicId())
                .flatMap(topic -> topic.partition(selector.partition()));
    }

    static PartitionSelector selector(TopicImage topic, PartitionEntry partition) {
        return new PartitionSelector(
                topic.topic().name(), Optional.of(topic.topic().topicId()), partition.partition());
    }

    static LogFailure unknown(DecisionBuilder draft, PartitionSelector selector) {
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
