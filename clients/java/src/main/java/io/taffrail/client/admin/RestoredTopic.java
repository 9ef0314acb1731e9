// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Result of a restore.
 *
 * @param topic the topic, with the offsets that the store has. It lists no partitions if it {@code
 *     existed}
 * @param sourceTierId folder in the store from which the topic was restored
 * @param missingPartitions partitions that begin empty, because the store has no manifest of them
 * @param existed whether the cluster had the topic already, and has only taken its objects over
 */
public record RestoredTopic(
        TopicDescription topic,
        String sourceTierId,
        List<Integer> missingPartitions,
        boolean existed) {
    public RestoredTopic {
        missingPartitions = List.copyOf(missingPartitions);
    }
}
