// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Balancer that moves replicas one by one from a broker with the most to one with the fewest, until
 * their counts differ by at most one: first for each topic, then in total. It chooses sizes that
 * also even out the bytes, so that {@link ByteBalancer} has little left to copy.
 */
record ReplicaBalancer(BalancePlanBuilder balance, Guard guard) {
    /** Further condition for a move. */
    interface Guard {
        boolean allows(PlannedPartition slot, int from, int to);
    }

    void run() {
        balance.topics().forEach(this::level);
        level(balance.cluster(), balance.slots());
    }

    private void level(ReplicaDistribution load, List<PlannedPartition> slots) {
        PartitionsByBroker holdings = new PartitionsByBroker(slots);
        balance.level(load::replicas, 1, (from, to) -> giveOne(load, holdings, from, to));
    }

    private boolean giveOne(
            ReplicaDistribution load, PartitionsByBroker holdings, int from, int to) {
        if (!holdings.mayReach(from, to, balance.racks())) {
            return false;
        }
        long idealBytes =
                (load.bytes(from) - load.bytes(to)) / (load.replicas(from) - load.replicas(to));
        Comparator<PlannedPartition> best =
                Comparator.comparing((PlannedPartition slot) -> slot.original().contains(from))
                        .thenComparingLong(slot -> Math.abs(slot.bytes() - idealBytes))
                        .thenComparingInt(slot -> -roleSurplus(slot, from, to));
        Optional<PlannedPartition> chosen =
                holdings.choose(
                        from, slot -> mayMove(slot, from, to), sample -> sample.stream().min(best));
        if (chosen.isPresent()) {
            balance.move(chosen.get(), from, to);
            holdings.moved(chosen.get(), from, to);
        }
        return chosen.isPresent();
    }

    private boolean mayMove(PlannedPartition slot, int from, int to) {
        return slot.topic().replicas(from) > slot.topic().replicas(to)
                && balance.mayMove(slot, from, to)
                && guard.allows(slot, from, to);
    }

    /** Returns how much more often the giver has the role that would move with the replica. */
    private static int roleSurplus(PlannedPartition slot, int from, int to) {
        ReplicaDistribution topic = slot.topic();
        return slot.leader() == from
                ? topic.leaders(from) - topic.leaders(to)
                : topic.inherits(from, slot.leader()) - topic.inherits(to, slot.leader());
    }
}
