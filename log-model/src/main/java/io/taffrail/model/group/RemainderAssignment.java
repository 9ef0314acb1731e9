// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Chooses which members of a consumer group get the partitions that are left over when a pool of
 * partitions is divided evenly. If 3 members share a pool of 8, each gets 2, and two of them get
 * one <em>extra</em>. The choice makes the members' totals as even as possible, and leaves extras
 * with their holders where that allows it.
 *
 * <p>The result must be the best one, because the assignment is computed again after each release.
 * A greedy choice would arrive at another result each time, and revoke more partitions.
 */
final class RemainderAssignment {
    private static final Comparator<Load> LEAST_FIRST =
            Comparator.comparingInt((Load load) -> load.total).thenComparing(load -> load.memberId);

    /** Partitions of a member in all pools. */
    private static final class Load {
        final String memberId;

        /** Pools in which it has an extra, in the order in which it offers them to others. */
        final Set<Pool> extras = new LinkedHashSet<>();

        int total;

        /** Whether a search has shown that no move through this member can help. */
        boolean isSettled;

        Load(String memberId) {
            this.memberId = memberId;
        }

        void take(Pool pool) {
            extras.add(pool);
            total++;
        }
    }

    private static final class Pool {
        final List<Load> readers;
        final int quotient;

        /** Readers among which extras may move. */
        Set<Load> candidates = Set.of();

        /** Number of extras that the candidates share at first. */
        int open;

        Pool(List<Load> readers, int quotient) {
            this.readers = readers;
            this.quotient = quotient;
        }
    }

    /** Extra that a member could get. */
    private record Offer(Load giver, Pool pool) {}

    private final Map<String, Load> loads = new HashMap<>();
    private final List<Pool> pools = new ArrayList<>();
    private final NavigableSet<Load> unsettled = new TreeSet<>(LEAST_FIRST);

    /**
     * Adds a pool.
     *
     * @param held number of its partitions that each reader has now
     */
    void add(List<String> readers, int size, Map<String, Integer> held) {
        Pool pool =
                new Pool(
                        readers.stream().map(id -> loads.computeIfAbsent(id, Load::new)).toList(),
                        size / readers.size());
        pools.add(pool);
        Set<Load> holders = new LinkedHashSet<>();
        List<Load> others = new ArrayList<>();
        for (Load load : pool.readers) {
            load.total += pool.quotient;
            (held.getOrDefault(load.memberId, 0) > pool.quotient ? holders : others).add(load);
        }
        int remainder = size % readers.size();
        if (holders.size() >= remainder) {
            pool.candidates = holders;
            pool.open = remainder;
        } else {
            holders.forEach(load -> load.take(pool));
            pool.candidates = new LinkedHashSet<>(others);
            pool.open = remainder - holders.size();
        }
    }

    /** Levels the totals: first with choices that cost no revocation, then with all. */
    void level() {
        pools.stream()
                .sorted(Comparator.comparingInt(pool -> pool.candidates.size() - pool.open))
                .forEach(RemainderAssignment::deal);
        moveExtras();
        for (Pool pool : pools) {
            pool.candidates = new LinkedHashSet<>(pool.readers);
        }
        moveExtras();
    }

    private static void deal(Pool pool) {
        pool.candidates.stream()
                .sorted(LEAST_FIRST)
                .limit(pool.open)
                .forEach(load -> load.take(pool));
    }

    private void moveExtras() {
        loads.values().forEach(load -> load.isSettled = false);
        unsettled.addAll(loads.values());
        while (!unsettled.isEmpty() && unsettled.last().total - unsettled.first().total >= 2) {
            relieve(unsettled.last());
        }
    }

    /**
     * Passes an extra along the shortest chain of members to one that has at least two partitions
     * less. If there is none, all members that the search has reached are settled.
     */
    private void relieve(Load most) {
        Map<Load, Offer> offers = new HashMap<>();
        Set<Pool> searched = new HashSet<>();
        List<Load> reached = new ArrayList<>(List.of(most));
        for (int i = 0; i < reached.size(); i++) {
            Load giver = reached.get(i);
            for (Pool pool : giver.extras) {
                if (!pool.candidates.contains(giver) || !searched.add(pool)) {
                    continue;
                }
                Offer offer = new Offer(giver, pool);
                List<Load> takers = takers(pool);
                Load least = takers.stream().min(LEAST_FIRST).orElse(most);
                if (most.total - least.total >= 2) {
                    offers.put(least, offer);
                    pass(offers, least);
                    return;
                }
                for (Load taker : takers) {
                    if (taker != most && offers.putIfAbsent(taker, offer) == null) {
                        reached.add(taker);
                    }
                }
            }
        }
        for (Load load : reached) {
            load.isSettled = true;
            unsettled.remove(load);
        }
    }

    private static List<Load> takers(Pool pool) {
        return pool.candidates.stream()
                .filter(load -> !load.isSettled && !load.extras.contains(pool))
                .toList();
    }

    private void pass(Map<Load, Offer> offers, Load last) {
        for (Load taker = last; offers.containsKey(taker); taker = offers.get(taker).giver()) {
            Offer offer = offers.get(taker);
            List<Load> both = List.of(offer.giver(), taker);
            both.forEach(unsettled::remove);
            offer.giver().extras.remove(offer.pool());
            offer.giver().total--;
            taker.take(offer.pool());
            unsettled.addAll(both);
        }
    }

    /**
     * Returns how many partitions of a pool each reader gets, without those that get none.
     *
     * @param index number of pools that were added before it
     */
    Map<String, Integer> quotas(int index) {
        Pool pool = pools.get(index);
        Map<String, Integer> quotas = new LinkedHashMap<>();
        for (Load load : pool.readers) {
            int quota = pool.quotient + (load.extras.contains(pool) ? 1 : 0);
            if (quota > 0) {
                quotas.put(load.memberId, quota);
            }
        }
        return quotas;
    }
}
