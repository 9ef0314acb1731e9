// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Holds a plan for rebalancing replicas while the balancers work on it: the planned assignments,
 * and the load and disk space that each broker would have. For one thread.
 */
final class BalancePlanBuilder {
    private final BrokerRacks racks;
    private final ReplicaDistribution cluster;
    private final NavigableMap<Integer, BrokerDiskBudget> rooms;
    private final List<PlannedPartition> slots;
    private final Map<ReplicaDistribution, List<PlannedPartition>> topics;

    /**
     * @param rooms brokers that may give replicas, or take them
     * @param slots partitions that may be changed
     */
    BalancePlanBuilder(
            BrokerRacks racks,
            ReplicaDistribution cluster,
            NavigableMap<Integer, BrokerDiskBudget> rooms,
            List<PlannedPartition> slots) {
        this.racks = racks;
        this.cluster = cluster;
        this.rooms = rooms;
        this.slots = slots;
        this.topics = PlannedPartition.grouped(slots, PlannedPartition::topic);
    }

    BrokerRacks racks() {
        return racks;
    }

    ReplicaDistribution cluster() {
        return cluster;
    }

    Set<Integer> brokers() {
        return rooms.keySet();
    }

    BrokerDiskBudget room(int brokerId) {
        return rooms.get(brokerId);
    }

    List<PlannedPartition> slots() {
        return slots;
    }

    Map<ReplicaDistribution, List<PlannedPartition>> topics() {
        return topics;
    }

    LongSummaryStatistics ofBrokers(ToLongFunction<Integer> figure) {
        LongSummaryStatistics figures = new LongSummaryStatistics();
        brokers().forEach(id -> figures.accept(figure.applyAsLong(id)));
        return figures;
    }

    /** Returns whether a broker lacks a partition and has room for it. */
    boolean fits(PlannedPartition slot, int brokerId) {
        if (slot.isOn(brokerId)) {
            return false;
        }
        BrokerDiskBudget room = room(brokerId);
        return slot.original().contains(brokerId)
                ? room.mayKeep(slot.bytes())
                : room.admits(slot.bytes());
    }

    /**
     * Returns whether racks and room allow a move. A partition that gets more replicas keeps its
     * old ones.
     */
    boolean mayMove(PlannedPartition slot, int from, int to) {
        boolean stays =
                slot.brokerIds().size() > slot.original().size() && slot.original().contains(from);
        return !stays && fits(slot, to) && racks.allow(slot, from, to);
    }

    void move(PlannedPartition slot, int from, int to) {
        book(slot, from, -slot.bytes());
        slot.put(slot.brokerIds().indexOf(from), to);
        book(slot, to, slot.bytes());
    }

    private void book(PlannedPartition slot, int brokerId, long gainedBytes) {
        if (!slot.original().contains(brokerId)) {
            room(brokerId).arrive(gainedBytes);
        } else if (rooms.containsKey(brokerId)) {
            room(brokerId).leave(-gainedBytes);
        }
    }

    /** Returns the present assignments, for {@link #restore}. */
    Map<PlannedPartition, List<Integer>> assignments() {
        return slots.stream().collect(Collectors.toMap(slot -> slot, PlannedPartition::brokerIds));
    }

    void restore(Map<PlannedPartition, List<Integer>> assignments) {
        for (PlannedPartition slot : slots) {
            slot.brokerIds().forEach(id -> book(slot, id, -slot.bytes()));
            slot.assign(assignments.get(slot));
            slot.brokerIds().forEach(id -> book(slot, id, slot.bytes()));
        }
    }

    /**
     * Repeats a step from a broker with a high figure to one with a low figure, the extremes first,
     * until it fails for all pairs that differ by more than {@code tolerance}.
     *
     * @param step gets the giver and the taker; returns whether it has brought them closer together
     * @return whether a step succeeded
     */
    boolean level(
            ToLongFunction<Integer> figure, long tolerance, BiPredicate<Integer, Integer> step) {
        boolean changed = false;
        while (pass(figure, tolerance, step)) {
            changed = true;
        }
        return changed;
    }

    private boolean pass(
            ToLongFunction<Integer> figure, long tolerance, BiPredicate<Integer, Integer> step) {
        Comparator<Integer> order =
                Comparator.comparingLong(figure).thenComparingInt(cluster::replicas);
        List<Integer> givers = new ArrayList<>(brokers());
        Set<List<Integer>> failed = new HashSet<>();
        boolean changed = false;
        while (!givers.isEmpty()) {
            Integer giver = Collections.max(givers, order);
            long below = figure.applyAsLong(giver) - tolerance;
            List<Integer> takers =
                    brokers().stream().filter(id -> figure.applyAsLong(id) < below).toList();
            if (takers.isEmpty()) {
                break;
            }
            Optional<Integer> taker =
                    takers.stream().filter(id -> !failed.contains(List.of(giver, id))).min(order);
            if (taker.isEmpty()) {
                givers.remove(/* element */ giver);
            } else if (step.test(giver, taker.get())) {
                changed = true;
            } else {
                failed.add(List.of(giver, taker.get()));
            }
        }
        return changed;
    }
}
