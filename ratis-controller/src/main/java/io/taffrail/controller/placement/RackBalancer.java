// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.Comparator;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Balancer that spreads each partition evenly over the racks. Partitions need it if they were
 * created before their brokers had racks, or before a rack was added.
 */
record RackBalancer(BalancePlanBuilder balance) {

    void run() {
        for (PlannedPartition slot : balance.slots()) {
            while (moveOne(slot)) {
                // repeat: a rack may have held all replicas
            }
        }
    }

    private boolean moveOne(PlannedPartition slot) {
        ToLongFunction<Integer> inRack = id -> balance.racks().inRackOf(id, slot.brokerIds());
        Comparator<Integer> load =
                Comparator.comparingLong(inRack)
                        .thenComparingInt(slot.topic()::replicas)
                        .thenComparingInt(balance.cluster()::replicas);
        Optional<Integer> giver =
                slot.brokerIds().stream().filter(balance.brokers()::contains).max(load);
        long atMost = giver.map(inRack::applyAsLong).orElse(0L) - 2;
        if (atMost < 0) {
            return false;
        }
        Optional<Integer> taker =
                balance.brokers().stream()
                        .filter(id -> inRack.applyAsLong(id) <= atMost && balance.fits(slot, id))
                        .min(load);
        if (taker.isEmpty()) {
            return false;
        }
        balance.move(slot, giver.get(), taker.get());
        return true;
    }
}
