// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.Optional;

/**
 * Tracks the disk space that is left on all brokers while {@link TopicPlacer} chooses brokers for
 * replicas that have records to copy. It reads the planned bytes from the cluster's {@link
 * ReplicaDistribution}. For one thread.
 */
final class PlacementDiskBudget {
    private final MeasuredSizes sizes;
    private final ReplicaDistribution cluster;
    private final ReplicaDistribution before = new ReplicaDistribution();

    PlacementDiskBudget(MeasuredSizes sizes, ReplicaDistribution cluster) {
        this.sizes = sizes;
        this.cluster = cluster;
    }

    /** Returns a slot, and adds its bytes to the loads, which have only counted it so far. */
    PlannedPartition slot(ReplicaDistribution topic, PartitionEntry partition) {
        List<Integer> brokerIds = partition.target();
        long bytes = sizes.of(partition).orElse(0);
        for (ReplicaDistribution load : List.of(topic, cluster)) {
            load.subtract(brokerIds, 0);
            load.add(brokerIds, bytes);
        }
        before.add(brokerIds, bytes);
        return new PlannedPartition(topic, cluster, brokerIds, bytes);
    }

    /** Returns false if a broker is known to lack the space for a copy. */
    boolean fits(PlannedPartition slot, int brokerId) {
        MeasuredSizes.Disk disk = sizes.disks().get(brokerId);
        return disk == null
                || (!disk.pausesCopies()
                        && slot.bytes() <= disk.limitBytes() - plannedBytes(brokerId));
    }

    /**
     * Returns how much a copy takes of the share that should stay free. On an unknown disk, that
     * may be all of it.
     */
    long excessBytes(PlannedPartition slot, int brokerId) {
        if (slot.bytes() == 0 || sizes.disks().isEmpty()) {
            return 0;
        }
        MeasuredSizes.Disk disk = sizes.disks().get(brokerId);
        long room = disk == null ? 0 : disk.roomBytes() - disk.incomingBytes();
        return Math.max(0, plannedBytes(brokerId) + slot.bytes() - room);
    }

    boolean fitsWell(PlannedPartition slot, int brokerId) {
        return fits(slot, brokerId) && excessBytes(slot, brokerId) == 0;
    }

    /** Returns the room that the choices so far have left on a broker. */
    BrokerDiskBudget room(BrokerEntry broker) {
        Optional<MeasuredSizes.Disk> disk =
                Optional.ofNullable(sizes.disks().get(broker.brokerId()));
        BrokerDiskBudget room = new BrokerDiskBudget(broker, disk);
        room.arrive(
                plannedBytes(broker.brokerId())
                        + disk.map(MeasuredSizes.Disk::incomingBytes).orElse(0L));
        return room;
    }

    private long plannedBytes(int brokerId) {
        return Math.max(0, cluster.bytes(brokerId) - before.bytes(brokerId));
    }
}
