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
record ReplicaBalancer(Balance balance, Guard guard) {
    /** Further condition for a move. */
    interface Guard {
        boolean allows(Slot slot, int from, int to);
    }

    void run() {
        balance.topics().forEach(this::level);
        level(balance.cluster(), balance.slots());
    }

    private void level(Load load, List<Slot> slots) {
        Holdings holdings = new Holdings(slots);
        balance.level(load::replicas, 1, (from, to) -> giveOne(load, holdings, from, to));
    }

    private boolean giveOne(Load load, Holdings holdings, int from, int to) {
        if (!holdings.mayReach(from, to, balance.racks())) {
            return false;
        }
        long idealBytes =
                (load.bytes(from) - load.bytes(to)) / (load.replicas(from) - load.replicas(to));
        Comparator<Slot> best =
                Comparator.comparing((Slot slot) -> slot.original().contains(from))
                        .thenComparingLong(slot -> Math.abs(slot.bytes() - idealBytes))
                        .thenComparingInt(slot -> -roleSurplus(slot, from, to));
        Optional<Slot> chosen =
                holdings.choose(
                        from, slot -> mayMove(slot, from, to), sample -> sample.stream().min(best));
        if (chosen.isPresent()) {
            balance.move(chosen.get(), from, to);
            holdings.moved(chosen.get(), from, to);
        }
        return chosen.isPresent();
    }

    private boolean mayMove(Slot slot, int from, int to) {
        return slot.topic().replicas(from) > slot.topic().replicas(to)
                && balance.mayMove(slot, from, to)
                && guard.allows(slot, from, to);
    }

    /** Returns how much more often the giver has the role that would move with the replica. */
    private static int roleSurplus(Slot slot, int from, int to) {
        Load topic = slot.topic();
        return slot.leader() == from
                ? topic.leaders(from) - topic.leaders(to)
                : topic.inherits(from, slot.leader()) - topic.inherits(to, slot.leader());
    }
}
