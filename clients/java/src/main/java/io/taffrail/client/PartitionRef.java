// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.model.TopicPartition;

/**
 * Partition, identified by the name of its topic and its number.
 *
 * @param topic name of the topic
 * @param partition number of the partition, starting at 0
 */
public record PartitionRef(String topic, int partition) {
    public PartitionRef {
        TopicPartition.requireTopicName(topic);
        if (partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " is negative");
        }
    }

    public static PartitionRef of(String topic, int partition) {
        return new PartitionRef(topic, partition);
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
