// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import io.taffrail.broker.group.Terms.Assignor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Computation of a balanced assignment that moves few partitions (G14). Each topic is spread evenly
 * over its readers, because one topic may have most of the records. {@link Remainders} then levels
 * the members' totals.
 */
final class Balance {
    /**
     * Partition to assign.
     *
     * @param holder member that has it now and may keep it
     */
    record Item(PartitionId partition, String topic, Optional<String> holder) {}

    /** Partitions that must have the same owner. With {@link Assignor#UNIFORM} it is just one. */
    private record Unit(List<Item> items) {
        Optional<String> holder() {
            return items.stream()
                    .map(Item::holder)
                    .filter(Optional::isPresent)
                    .findFirst()
                    .orElse(Optional.empty());
        }
    }

    /** Units of which no reader gets two more than another. */
    private record Pool(List<String> readers, List<Unit> units) {
        Map<String, Integer> held() {
            Map<String, Integer> held = new HashMap<>();
            units.forEach(unit -> unit.holder().ifPresent(id -> held.merge(id, 1, Integer::sum)));
            return held;
        }
    }

    private Balance() {}

    /**
     * Returns the member that should own each partition. Partitions without readers are missing.
     *
     * @param readers topics that each member reads
     */
    static Map<PartitionId, String> of(
            Map<String, SortedSet<String>> readers, List<Item> items, Assignor assignor) {
        List<Pool> topics = topics(readers, items);
        List<Pool> pools = assignor == Assignor.RANGE ? joined(topics) : topics;
        Remainders remainders = new Remainders();
        pools.forEach(pool -> remainders.add(pool.readers(), pool.units().size(), pool.held()));
        remainders.level();
        Map<PartitionId, String> target = new HashMap<>();
        for (int i = 0; i < pools.size(); i++) {
            assign(pools.get(i), remainders.quotas(i), target);
        }
        return target;
    }

    private static List<Pool> topics(Map<String, SortedSet<String>> readers, List<Item> items) {
        Map<String, Pool> pools = new LinkedHashMap<>();
        for (Item item : items) {
            pools.computeIfAbsent(
                            item.topic(), none -> new Pool(new ArrayList<>(), new ArrayList<>()))
                    .units()
                    .add(new Unit(List.of(item)));
        }
        for (var reader : readers.entrySet()) {
            for (String topic : reader.getValue()) {
                if (pools.containsKey(topic)) {
                    pools.get(topic).readers().add(reader.getKey());
                }
            }
        }
        return pools.values().stream().filter(pool -> !pool.readers().isEmpty()).toList();
    }

    /** Joins the partitions of the same number, in topics that have the same readers. */
    private static List<Pool> joined(List<Pool> topics) {
        Map<List<String>, Map<Integer, Unit>> byReaders = new LinkedHashMap<>();
        for (Pool topic : topics) {
            Map<Integer, Unit> byNumber =
                    byReaders.computeIfAbsent(topic.readers(), none -> new TreeMap<>());
            for (Unit unit : topic.units()) {
                Item item = unit.items().get(0);
                byNumber.computeIfAbsent(
                                item.partition().partition(), none -> new Unit(new ArrayList<>()))
                        .items()
                        .add(item);
            }
        }
        List<Pool> pools = new ArrayList<>();
        byReaders.forEach(
                (readers, units) -> pools.addAll(split(readers, List.copyOf(units.values()))));
        return pools;
    }

    /**
     * Splits joined topics so that the smaller ones are spread too. With 3 readers and topics of 4
     * and 12 partitions, the pools are 0-2, 3-5 and 6-11. The small topic ends in a pool that has
     * one unit for each reader, and the pools before it leave no remainder.
     */
    private static List<Pool> split(List<String> readers, List<Unit> units) {
        int round = readers.size();
        NavigableSet<Integer> ends = new TreeSet<>(List.of(0, units.size()));
        for (int i = 1; i < units.size(); i++) {
            if (units.get(i).items().size() < units.get(i - 1).items().size()) {
                ends.add(i / round * round);
                ends.add(Math.min(units.size(), (i + round - 1) / round * round));
            }
        }
        return ends.stream()
                .skip(1)
                .map(end -> new Pool(readers, units.subList(ends.lower(end), end)))
                .toList();
    }

    /** Lets holders keep units up to their quotas, and deals out the others in turn. */
    private static void assign(
            Pool pool, Map<String, Integer> quotas, Map<PartitionId, String> target) {
        List<Unit> free = new ArrayList<>();
        for (Unit unit : pool.units()) {
            unit.holder()
                    .filter(quotas::containsKey)
                    .ifPresentOrElse(
                            holder -> give(unit, holder, quotas, target), () -> free.add(unit));
        }
        Deque<String> turns = new ArrayDeque<>(quotas.keySet());
        for (Unit unit : free) {
            String memberId = turns.remove();
            give(unit, memberId, quotas, target);
            if (quotas.containsKey(memberId)) {
                turns.add(memberId);
            }
        }
    }

    private static void give(
            Unit unit,
            String memberId,
            Map<String, Integer> quotas,
            Map<PartitionId, String> target) {
        unit.items().forEach(item -> target.put(item.partition(), memberId));
        quotas.compute(memberId, (same, left) -> left > 1 ? left - 1 : null);
    }
}
