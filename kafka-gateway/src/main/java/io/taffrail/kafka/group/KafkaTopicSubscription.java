// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;
import java.util.UUID;

/**
 * Topics that a member of the newer protocol asks for.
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
