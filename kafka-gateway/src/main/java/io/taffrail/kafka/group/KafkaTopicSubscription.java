// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;
import java.util.UUID;

/**
 * Names the topics that a member with Kafka's newer consumer protocol (KIP-848) subscribes to, by a
 * list and a pattern.
 *
 * @param pattern regular expression for further names, or an empty text
 */
public record KafkaTopicSubscription(List<String> names, String pattern) {
    public static final KafkaTopicSubscription NONE = new KafkaTopicSubscription(List.of(), "");

    /** Topic that exists, and that the member may see. */
    public record Topic(String name, UUID id, int partitions) {}

    /** Partition of such a topic. */
    public record Partition(String topic, UUID topicId, int number) {}

    public long bytes() {
        return pattern.length() + names.stream().mapToLong(name -> 64 + name.length()).sum();
    }
}
