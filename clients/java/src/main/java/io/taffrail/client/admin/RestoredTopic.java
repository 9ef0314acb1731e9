// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Result of a restore.
 *
 * @param topic the topic, with the offsets that the store has. It lists no partitions if it {@code
 *     existed}
 * @param sourceTierId folder in the store from which the topic was restored
 * @param missingPartitions partitions that begin empty, because the store has nothing of them
 * @param existed whether the cluster had the topic already, and has only taken its objects over
 * @param losses what each partition that is not whole has lost, for people; at most 100
 * @param lostOffsets number of offsets whose objects are known to be missing or damaged
 * @param skippedOffsets number of offsets between the partitions' starts and ends that have no
 *     object. Readers skip them
 * @param warnings what retention or the take-over will delete, for people
 */
public record RestoredTopic(
        TopicDescription topic,
        String sourceTierId,
        List<Integer> missingPartitions,
        boolean existed,
        List<String> losses,
        long lostOffsets,
        long skippedOffsets,
        List<String> warnings) {
    public RestoredTopic {
        missingPartitions = List.copyOf(missingPartitions);
        losses = List.copyOf(losses);
        warnings = List.copyOf(warnings);
    }
}
