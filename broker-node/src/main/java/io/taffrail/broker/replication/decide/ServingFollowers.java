// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Decides from the metadata which followers consumers may fetch from, and picks one in a given rack
 * (P27, P29).
 */
public final class ServingFollowers {
    private ServingFollowers() {}

    /**
     * Returns whether a broker has a sound follower in the ISR, whose leader's log is not in doubt.
     */
    public static boolean includes(PartitionEntry partition, int brokerId) {
        return partition.leader().isPresent()
                && !partition.isLedBy(brokerId)
                && partition.isr().contains(brokerId)
                && partition.hasFault(brokerId, ReplicaFault.NONE)
                && partition.hasFault(partition.leader().getAsInt(), ReplicaFault.NONE)
                && !partition.isContradicted();
    }

    /**
     * Returns such a follower in a rack. Returns empty if the leader is there too, or the rack has
     * no name. Follows the order of the assignment, which spreads the partitions over brokers.
     *
     * @param usable returns whether the caller can use the broker with this id
     */
    public static Optional<BrokerEntry> inRack(
            String rack, PartitionEntry partition, MetadataImage image, IntPredicate usable) {
        if (rack.isEmpty()) {
            return Optional.empty();
        }
        List<BrokerEntry> near =
                partition.replicas().stream()
                        .flatMap(replica -> image.broker(replica.brokerId()).stream())
                        .filter(broker -> broker.rack().equals(Optional.of(rack)))
                        .toList();
        if (near.stream().anyMatch(broker -> partition.isLedBy(broker.brokerId()))) {
            return Optional.empty();
        }
        return near.stream()
                .filter(BrokerEntry::active)
                .filter(broker ->
                        includes(partition, broker.brokerId()) && usable.test(broker.brokerId()))
                .findFirst();
    }
}
