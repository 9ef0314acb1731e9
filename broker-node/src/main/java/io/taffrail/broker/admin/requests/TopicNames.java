// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.broker.state.metadata.MissingTopicErrors;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Optional;

/**
 * Checks and lookups of the topics that requests name. A request has a name, an id, or both; both
 * must belong to the same topic.
 */
public final class TopicNames {
    private static final int MAX_LENGTH = 190; // the same as in TopicPartition

    private TopicNames() {}

    /** Throws if this is not a valid name for a topic. */
    public static void requireName(String topic) {
        checkLength(topic, "topic");
        try {
            TopicPartition.requireTopicName(topic);
        } catch (IllegalArgumentException e) {
            throw InvalidArgument.of("topic", e.getMessage());
        }
    }

    /** Throws if this is an internal topic, which only brokers change. */
    public static void refuseInternal(String topic, String field) {
        if (TopicEntry.isInternal(topic)) {
            throw InvalidArgument.of(field, "names an internal topic, which only brokers change");
        }
    }

    /** Returns the topic id, or empty if the client left it out. Throws if it is not a UUID. */
    public static Optional<TopicId> optionalId(String topicId, String field) {
        try {
            return topicId.isEmpty() ? Optional.empty() : Optional.of(TopicId.parse(topicId));
        } catch (IllegalArgumentException e) {
            throw InvalidArgument.of(field, "must be a topic id, which is a UUID in lower case");
        }
    }

    /** Throws if this is neither empty nor a valid topic id. */
    public static void checkId(String topicId, String field) {
        var _ = optionalId(topicId, field);
    }

    /**
     * Throws if the name or the id of the topic is invalid. A topic that does not exist is not an
     * error here, but in the result for the partition.
     */
    public static void checkPartition(PartitionRef partition, String field) {
        checkId(partition.getTopicId(), field + ".topic_id");
        checkLength(partition.getTopic(), field + ".topic");
    }

    /** Throws if the name is too long for a response or for the controllers' log. */
    private static void checkLength(String topic, String field) {
        if (topic.length() > MAX_LENGTH) {
            throw InvalidArgument.of(
                    field,
                    "has "
                            + topic.length()
                            + " characters, but only "
                            + MAX_LENGTH
                            + " are allowed");
        }
    }

    /** Returns the topic with this name and this id. An empty name matches every topic. */
    public static Optional<TopicImage> find(
            MetadataImage image, String name, Optional<TopicId> id) {
        Optional<TopicImage> found = name.isEmpty() ? id.flatMap(image::topic) : image.topic(name);
        return found.filter(topic -> id.isEmpty() || id.get().equals(topic.topic().topicId()));
    }

    /** Returns the exception for a topic that is not in the image. */
    public static StatusRuntimeException unknown(
            MetadataImage image, String name, Optional<TopicId> id) {
        String said = name.isEmpty() ? "" : " '" + name + "'";
        String withId = id.map(topicId -> " with the id " + topicId).orElse("");
        return StatusTranslator.toException(
                MissingTopicErrors.failure(image, "there is no topic" + said + withId));
    }
}
