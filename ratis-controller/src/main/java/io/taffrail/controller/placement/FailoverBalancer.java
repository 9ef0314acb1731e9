// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Swaps replicas so that a failed broker's leaderships would spread over more brokers. A
 * partition's second replica, its heir, takes over from its leader, and reordering replicas cannot
 * help a broker that shares its partitions with only a few others. If all partitions are on brokers
 * 0 and 1, or on 2 and 3, it changes pairs of them from [0, 1] and [2, 3] to [0, 3] and [2, 1].
 * That copies data, so it accepts small differences. For one thread and one run.
 */
final class FailoverBalancer {
    private final BalancePlanBuilder balance;
    private final ByteTolerance tolerance;
    private final ReplicaDistribution cluster;

    FailoverBalancer(BalancePlanBuilder balance, ByteTolerance tolerance) {
        this.balance = balance;
        this.tolerance = tolerance;
        this.cluster = balance.cluster();
    }

    void run() {
        for (List<PlannedPartition> ofTopic : balance.topics().values()) {
            List<PlannedPartition> smallestFirst =
                    ofTopic.stream()
                            .filter(slot ->
                                    slot.brokerIds().size() > 1
                                            && balance.brokers().contains(heir(slot)))
                            .sorted(Comparator.comparingLong(PlannedPartition::bytes))
                            .toList();
            PartitionsByBroker holdings = new PartitionsByBroker(smallestFirst);
            smallestFirst.forEach(slot -> improve(slot, holdings));
        }
    }

    private static int heir(PlannedPartition slot) {
        return slot.brokerIds().get(PlannedPartition.HEIR);
    }

    private void improve(PlannedPartition slot, PartitionsByBroker holdings) {
        int present = heir(slot);
        int inherited = cluster.inherits(present, slot.leader());
        for (int next : balance.brokers()) {
            if (inherited < 2 * cluster.inherits(next, slot.leader()) + 3
                    || !inheritsLess(next, slot)
                    || !balance.mayMove(slot, present, next)) {
                continue;
            }
            Optional<PlannedPartition> partner =
                    holdings.next(next, other -> maySwap(slot, other, next)).stream()
                            .min(Comparator.comparingLong(PlannedPartition::bytes));
            if (partner.isPresent()) {
                balance.move(slot, present, next);
                holdings.moved(slot, present, next);
                balance.move(partner.get(), next, present);
                holdings.moved(partner.get(), next, present);
                return;
            }
        }
    }

    /**
     * Returns whether a broker inherits less than a partition's heir does, in its topic and in
     * total.
     */
    private boolean inheritsLess(int brokerId, PlannedPartition slot) {
        int leader = slot.leader();
        return slot.topic().inherits(brokerId, leader) < slot.topic().inherits(heir(slot), leader)
                && cluster.inherits(brokerId, leader) < cluster.inherits(heir(slot), leader);
    }

    private boolean maySwap(PlannedPartition slot, PlannedPartition other, int next) {
        int present = heir(slot);
        long shifted = slot.bytes() - other.bytes();
        return other.leader() != next
                && (heir(other) != next || inheritsLess(present, other))
                && balance.mayMove(other, next, present)
                && tolerance.keepsTotal(present, next, shifted)
                && tolerance.keepsTopic(slot.topic(), present, next, shifted);
    }
}
