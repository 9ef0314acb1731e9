// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;
import java.util.Optional;

/**
 * Sums over the partitions of a topic. Sizes and counters cover only the partitions whose leaders
 * answered.
 *
 * @param reportedPartitionCount partitions whose leaders answered
 * @param underReplicatedPartitionCount partitions with a replica outside the ISR
 * @param sizeBytes size of the logs on the leaders' disks
 * @param offsetCount number of offsets in the logs. A compacted topic has fewer records
 * @param appendedRecords counter of the records that were ever appended
 * @param receivedBytes counter of the bytes that the leaders have received from producers
 * @param servedBytes counter of the bytes that the leaders have sent to consumers
 * @param counterEpoch number that changes with each new leader, whose counters of bytes begin at 0
 * @param remoteBytes size of the records in the object store
 * @param uploadLag highest {@link PartitionTier#uploadLag} of the partitions; empty if the topic is
 *     not tiered, or no leader answered
 */
public record TopicStatistics(
        TopicSummary topic,
        int reportedPartitionCount,
        int underReplicatedPartitionCount,
        int leaderlessPartitionCount,
        long sizeBytes,
        long offsetCount,
        long appendedRecords,
        long receivedBytes,
        long servedBytes,
        long counterEpoch,
        long remoteBytes,
        Optional<Duration> uploadLag) {

    /**
     * Returns whether the counters of an earlier answer can be subtracted from these, for a rate.
     */
    public boolean continues(TopicStatistics earlier) {
        return topic.topicId().equals(earlier.topic.topicId())
                && reportedPartitionCount == earlier.reportedPartitionCount
                && counterEpoch == earlier.counterEpoch;
    }
}
