// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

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
 * Computes a balanced assignment of partitions to the members of a consumer group, which moves few
 * partitions (G14). Each topic is spread evenly over its readers, because one topic may have most
 * of the records. {@link RemainderAssignment} then levels the members' totals.
 */
public final class BalancedAssignment {
    /**
     * Partition to assign.
     *
     * @param holder member that has it now and may keep it
     */
    public record Item<P>(P partition, String topic, int number, Optional<String> holder) {}

    /** Partitions that must have the same owner. With {@link Assignor#UNIFORM} it is just one. */
    private record Unit<P>(List<Item<P>> items) {
        Optional<String> holder() {
            return items.stream()
                    .map(Item::holder)
                    .filter(Optional::isPresent)
                    .findFirst()
                    .orElse(Optional.empty());
        }
    }

    /** Units of which no reader gets two more than another. */
    private record Pool<P>(List<String> readers, List<Unit<P>> units) {
        Map<String, Integer> held() {
            Map<String, Integer> held = new HashMap<>();
            units.forEach(unit -> unit.holder().ifPresent(id -> held.merge(id, 1, Integer::sum)));
            return held;
        }
    }

    private BalancedAssignment() {}

    /**
     * Returns the member that should own each partition. Partitions without readers are missing.
     *
     * @param readers topics that each member reads
     */
    public static <P> Map<P, String> of(
            Map<String, SortedSet<String>> readers, List<Item<P>> items, Assignor assignor) {
        List<Pool<P>> topics = topics(readers, items);
        List<Pool<P>> pools = assignor == Assignor.RANGE ? joined(topics) : topics;
        RemainderAssignment remainders = new RemainderAssignment();
        pools.forEach(pool -> remainders.add(pool.readers(), pool.units().size(), pool.held()));
        remainders.level();
        Map<P, String> target = new HashMap<>();
        for (int i = 0; i < pools.size(); i++) {
            assign(pools.get(i), remainders.quotas(i), target);
        }
        return target;
    }

    private static <P> List<Pool<P>> topics(
            Map<String, SortedSet<String>> readers, List<Item<P>> items) {
        Map<String, Pool<P>> pools = new LinkedHashMap<>();
        for (Item<P> item : items) {
            pools.computeIfAbsent(
                            item.topic(), none -> new Pool<>(new ArrayList<>(), new ArrayList<>()))
                    .units()
                    .add(new Unit<>(List.of(item)));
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
    private static <P> List<Pool<P>> joined(List<Pool<P>> topics) {
        Map<List<String>, Map<Integer, Unit<P>>> byReaders = new LinkedHashMap<>();
        for (Pool<P> topic : topics) {
            Map<Integer, Unit<P>> byNumber =
                    byReaders.computeIfAbsent(topic.readers(), none -> new TreeMap<>());
            for (Unit<P> unit : topic.units()) {
                Item<P> item = unit.items().get(0);
                byNumber.computeIfAbsent(item.number(), none -> new Unit<>(new ArrayList<>()))
                        .items()
                        .add(item);
            }
        }
        List<Pool<P>> pools = new ArrayList<>();
        byReaders.forEach(
                (readers, units) -> pools.addAll(split(readers, List.copyOf(units.values()))));
        return pools;
    }

    /**
     * Splits joined topics so that the smaller ones are spread too. With 3 readers and topics of 4
     * and 12 partitions, the pools are 0-2, 3-5 and 6-11. The small topic ends in a pool that has
     * one unit for each reader, and the pools before it leave no remainder.
     */
    private static <P> List<Pool<P>> split(List<String> readers, List<Unit<P>> units) {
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
                .map(end -> new Pool<>(readers, units.subList(ends.lower(end), end)))
                .toList();
    }

    /** Lets holders keep units up to their quotas, and deals out the others in turn. */
    private static <P> void assign(
            Pool<P> pool, Map<String, Integer> quotas, Map<P, String> target) {
        List<Unit<P>> free = new ArrayList<>();
        for (Unit<P> unit : pool.units()) {
            unit.holder()
                    .filter(quotas::containsKey)
                    .ifPresentOrElse(
                            holder -> give(unit, holder, quotas, target), () -> free.add(unit));
        }
        Deque<String> turns = new ArrayDeque<>(quotas.keySet());
        for (Unit<P> unit : free) {
            String memberId = turns.remove();
            give(unit, memberId, quotas, target);
            if (quotas.containsKey(memberId)) {
                turns.add(memberId);
            }
        }
    }

    private static <P> void give(
            Unit<P> unit, String memberId, Map<String, Integer> quotas, Map<P, String> target) {
        unit.items().forEach(item -> target.put(item.partition(), memberId));
        quotas.compute(memberId, (same, left) -> left > 1 ? left - 1 : null);
    }
}
