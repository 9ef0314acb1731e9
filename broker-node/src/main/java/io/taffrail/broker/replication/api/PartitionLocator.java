// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.model.TopicPartition;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the leader of a partition, on this broker or on another. Every request begins with this
 * lookup. Never blocks.
 */
public interface PartitionLocator {
    /**
     * Finds the leader of a partition. If the broker's metadata is older than what the client knows
     * (the topic, its id or the leader epoch), waits for newer metadata: at most 1 s for an unknown
     * topic, and at most 2 s for an epoch (P14). Otherwise completes at once. Never fails.
     */
    CompletableFuture<PartitionLookup> find(PartitionQuery query);

    /**
     * Returns this broker's follower of a partition, if it serves readers in this leader epoch now
     * (P27).
     */
    default Optional<ReadableReplica> servingFollower(TopicPartition partition, int leaderEpoch) {
        return Optional.empty();
    }
}
