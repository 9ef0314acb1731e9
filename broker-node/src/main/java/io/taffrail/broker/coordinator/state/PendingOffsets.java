// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.List;

/**
 * Holds the positions that a Kafka transaction has committed for one consumer group. They take
 * effect only when the transaction commits (K8).
 *
 * @param grant number that tells them from those of the writer's other transactions
 * @param positions their grants tell in which order transactions have staged a partition
 */
public record PendingOffsets(long grant, List<GroupPartitionPosition> positions) {
    /** Stored data: positions of format 5 have no grants of their own. */
    public long grantOf(GroupPartitionPosition position) {
        return Math.max(grant, position.grant());
    }

    long highestGrant() {
        return positions.stream().mapToLong(GroupPartitionPosition::grant).reduce(grant, Math::max);
    }
}
