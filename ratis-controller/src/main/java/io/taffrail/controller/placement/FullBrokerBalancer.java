// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.Comparator;
import java.util.List;

/**
 * Plans to move the largest replicas off brokers that are read-only because their disks are full,
 * until they would have room again.
 */
record FullBrokerBalancer(BalancePlanBuilder balance) {
    void run() {
        for (int brokerId : balance.brokers()) {
            if (balance.room(brokerId).lackingBytes() > 0) {
                relieve(brokerId);
            }
        }
    }

    private void relieve(int full) {
        List<PlannedPartition> largestFirst =
                balance.slots().stream()
                        .filter(slot -> slot.isOn(full) && slot.bytes() > 0)
                        .sorted(Comparator.comparingLong(PlannedPartition::bytes).reversed())
                        .toList();
        for (PlannedPartition slot : largestFirst) {
            if (balance.room(full).lackingBytes() == 0) {
                return;
            }
            balance.brokers().stream()
                    .filter(id -> balance.mayMove(slot, full, id))
                    .min(Comparator.comparingLong(balance.cluster()::bytes))
                    .ifPresent(taker -> balance.move(slot, full, taker));
        }
    }
}
