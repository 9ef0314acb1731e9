// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import java.util.List;

/**
 * Tells whether the reassignment of a partition is stalled, and which brokers it waits for. Such a
 * move cannot end until a broker returns or an operator acts (P11).
 */
public final class MoveObstacles {
    private MoveObstacles() {}

    /** Returns whether a partition has a move that cannot end at present. */
    public static boolean isStalled(PartitionEntry partition, MetadataImage image) {
        return partition.moving()
                && (partition.leader().isEmpty() || !awaitedBrokers(partition, image).isEmpty());
    }

    /**
     * Returns the brokers that a move waits for, but that cannot join the ISR: they are down, full
     * or without their disk. Replicas that stay count only when all copies are complete, because
     * most moves end without them.
     */
    public static List<Integer> awaitedBrokers(PartitionEntry partition, MetadataImage image) {
        if (!partition.moving()) {
            return List.of();
        }
        boolean copied = partition.isr().containsAll(partition.adding());
        List<Integer> needed = copied ? partition.target() : partition.adding();
        return needed.stream()
                .filter(id -> !partition.isr().contains(id))
                .filter(id -> !canJoin(partition.replicaOn(id).orElseThrow(), image))
                .toList();
    }

    private static boolean canJoin(ReplicaEntry replica, MetadataImage image) {
        return image.broker(replica.brokerId())
                .filter(broker ->
                        broker.active()
                                && !broker.readOnly()
                                && broker.online(replica.directoryId()))
                .isPresent();
    }
}
