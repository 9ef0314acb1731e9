// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Indexes some partitions by the brokers that hold them, and gives a balancer samples of them. A
 * choice among all partitions of a broker would make the time of a plan quadratic. For one thread.
 */
final class PartitionsByBroker {
    private static final int SAMPLE = 64;

    private record Route(int from, String rack) {}

    private final Map<Route, Boolean> routes = new HashMap<>(); // never iterated
    private final Map<Integer, Deque<PlannedPartition>> byBroker =
            new HashMap<>(); // never iterated

    PartitionsByBroker(List<PlannedPartition> slots) {
        slots.forEach(slot -> slot.brokerIds().forEach(id -> on(id).add(slot)));
    }

    private Deque<PlannedPartition> on(int brokerId) {
        return byBroker.computeIfAbsent(brokerId, id -> new ArrayDeque<>());
    }

    /**
     * Returns the suitable ones of a broker's next {@link #SAMPLE} partitions. The first follows
     * the last.
     */
    List<PlannedPartition> next(int brokerId, Predicate<PlannedPartition> suitable) {
        Deque<PlannedPartition> slots = on(brokerId);
        List<PlannedPartition> sample = new ArrayList<>();
        for (int left = Math.min(SAMPLE, slots.size()); left > 0; left--) {
            PlannedPartition slot = slots.remove();
            slots.add(slot);
            if (suitable.test(slot)) {
                sample.add(slot);
            }
        }
        return sample;
    }

    /**
     * Returns the choice from the first sample that has one, or empty after all partitions of the
     * broker.
     */
    <T> Optional<T> choose(
            int brokerId,
            Predicate<PlannedPartition> suitable,
            Function<List<PlannedPartition>, Optional<T>> choice) {
        Optional<T> chosen = Optional.empty();
        for (int left = on(brokerId).size(); left > 0 && chosen.isEmpty(); left -= SAMPLE) {
            chosen = choice.apply(next(brokerId, suitable));
        }
        return chosen;
    }

    /**
     * Returns whether the racks let any partition go this way, which saves a search for each broker
     * of a rack. The first answer is kept: the next round of the balance corrects it.
     */
    boolean mayReach(int from, int to, BrokerRacks racks) {
        return racks.of(from).equals(racks.of(to))
                || routes.computeIfAbsent(
                        new Route(from, racks.of(to)),
                        route -> on(from).stream().anyMatch(slot -> racks.allow(slot, from, to)));
    }

    void moved(PlannedPartition slot, int from, int to) {
        on(from).removeLastOccurrence(slot);
        on(to).add(slot);
    }
}
