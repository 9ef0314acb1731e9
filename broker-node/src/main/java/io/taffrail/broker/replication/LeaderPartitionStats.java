// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.decide.LeaderState.FollowerPosition;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.OptionalLong;

/**
 * Holds the figures for metrics about a partition that this broker leads: its offsets, and the lag
 * of its slowest follower.
 *
 * @param metadata state of the partition in the cluster's metadata
 * @param highWatermark empty while it is not known after an election (P13)
 * @param lagRecords number of records that the slowest follower lacks
 * @param lagNanos time since the slowest follower last had everything
 */
public record LeaderPartitionStats(
        TopicPartition partition,
        PartitionEntry metadata,
        long logEndOffset,
        OptionalLong highWatermark,
        long lagRecords,
        long lagNanos) {

    /** Reads the present state. Followers that are not connected yet in this epoch do not count. */
    static LeaderPartitionStats of(PartitionEntry metadata, LeaderReplica leader) {
        long end = leader.logEndOffset();
        long records = 0;
        long nanos = 0;
        for (FollowerPosition follower : leader.followers()) {
            if (follower.acknowledged() < end) {
                records = Math.max(records, end - follower.acknowledged());
                nanos = Math.max(nanos, follower.behindNanos());
            }
        }
        return new LeaderPartitionStats(
                leader.partition(), metadata, end, leader.highWatermark(), records, nanos);
    }

    /**
     * Returns whether the partition has lost replicas, and appends with acks=all would fail if it
     * lost one more.
     */
    public boolean isAtMinIsr() {
        return metadata.isUnderReplicated() && metadata.isr().size() == metadata.effectiveMinIsr();
    }
}
