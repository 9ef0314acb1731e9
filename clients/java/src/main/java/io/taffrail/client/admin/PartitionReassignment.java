// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.util.List;
import java.util.Optional;

/**
 * Request to move the replicas of one partition, or to cancel such a move.
 *
 * @param target ids of the brokers that will hold the partition, without duplicates and with the
 *     preferred leader first; empty cancels the move in progress
 */
public record PartitionReassignment(PartitionRef partition, Optional<List<Integer>> target) {
    public PartitionReassignment {
        target = target.map(List::copyOf);
    }

    /** Returns a request to move a partition to these brokers. It replaces a move in progress. */
    public static PartitionReassignment to(PartitionRef partition, List<Integer> brokerIds) {
        return new PartitionReassignment(partition, Optional.of(brokerIds));
    }

    /** Returns a request to cancel the move in progress and to return to the previous replicas. */
    public static PartitionReassignment cancel(PartitionRef partition) {
        return new PartitionReassignment(partition, Optional.empty());
    }
}
