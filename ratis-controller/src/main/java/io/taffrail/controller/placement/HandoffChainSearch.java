// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Evens out a count, such as preferred leaders, by handing positions in partitions' assignments
 * ({@link ReplicaPosition}) to other brokers. A broker with too many hands one to a candidate. That
 * broker may hand on one of its own, until the chain reaches a broker that has at least two fewer
 * than the first. Replicated decisions depend on its exact results. For one thread.
 */
final class HandoffChainSearch {
    private final ToLongFunction<Integer> count;
    private final Function<ReplicaPosition, List<Integer>> candidates;
    private final BiPredicate<ReplicaPosition, Integer> allowed;
    private final NavigableMap<Integer, Deque<ReplicaPosition>> seatsByBroker = new TreeMap<>();

    private HandoffChainSearch(
            ToLongFunction<Integer> count,
            Function<ReplicaPosition, List<Integer>> candidates,
            BiPredicate<ReplicaPosition, Integer> allowed) {
        this.count = count;
        this.candidates = candidates;
        this.allowed = allowed;
    }

    /**
     * Hands seats on until no chain is left.
     *
     * @param count a broker's present count, to which each of its seats adds one
     * @param candidates brokers that may take a seat at present, if {@code allowed} agrees
     */
    static void level(
            List<ReplicaPosition> seats,
            ToLongFunction<Integer> count,
            Function<ReplicaPosition, List<Integer>> candidates,
            BiPredicate<ReplicaPosition, Integer> allowed) {
        new HandoffChainSearch(count, candidates, allowed).run(seats);
    }

    private Deque<ReplicaPosition> seatsOf(int brokerId) {
        return seatsByBroker.computeIfAbsent(brokerId, id -> new ArrayDeque<>());
    }

    private void run(List<ReplicaPosition> seats) {
        for (ReplicaPosition seat : seats) {
            seatsOf(seat.holder()).add(seat);
            candidates.apply(seat).forEach(this::seatsOf);
        }
        // Brokers below the mean take first. Others would have to hand the seats on again.
        long mean = (long) counts().getAverage();
        pass(mean - 1);
        pass(mean);
        while (pass(Long.MAX_VALUE)) {
            // repeat: the changes may have made new chains possible
        }
    }

    private LongSummaryStatistics counts() {
        return seatsByBroker.keySet().stream().mapToLong(count).summaryStatistics();
    }

    private boolean pass(long takerAtMost) {
        boolean handed = false;
        List<Integer> givers = new ArrayList<>(seatsByBroker.keySet());
        while (!givers.isEmpty()) {
            int giver = Collections.max(givers, Comparator.comparingLong(count));
            long atMost = Math.min(takerAtMost, count.applyAsLong(giver) - 2);
            if (counts().getMin() > atMost) {
                break;
            }
            Map<Integer, ReplicaPosition> reached =
                    new HashMap<>(); // looked up only, never iterated
            if (handOneOn(giver, atMost, reached)) {
                handed = true;
            } else { // chains from the brokers that it reaches would fail too
                givers.removeIf(each -> each == giver || reached.containsKey(each));
            }
        }
        return handed;
    }

    private boolean handOneOn(int giver, long takerAtMost, Map<Integer, ReplicaPosition> reached) {
        Deque<Integer> toVisit = new ArrayDeque<>(List.of(giver));
        while (!toVisit.isEmpty()) {
            Deque<ReplicaPosition> seats = seatsOf(toVisit.remove());
            for (int left = seats.size(); left > 0; left--) {
                ReplicaPosition seat = seats.remove();
                seats.add(seat); // the next search does not begin with the seats that were useless
                if (repeatsPartition(seat, reached)) {
                    continue;
                }
                for (int next : candidates.apply(seat)) {
                    if (next != giver && !reached.containsKey(next) && allowed.test(seat, next)) {
                        reached.put(next, seat);
                        if (count.applyAsLong(next) <= takerAtMost) {
                            shift(next, reached);
                            return true;
                        }
                        toVisit.add(next);
                    }
                }
            }
        }
        return false;
    }

    /** Returns whether the chain has another seat of this partition. Both might go to one rack. */
    private static boolean repeatsPartition(
            ReplicaPosition seat, Map<Integer, ReplicaPosition> reached) {
        ReplicaPosition earlier = reached.get(seat.holder());
        while (earlier != null && earlier.slot() != seat.slot()) {
            earlier = reached.get(earlier.holder());
        }
        return earlier != null;
    }

    private void shift(int last, Map<Integer, ReplicaPosition> reached) {
        int taker = last;
        while (reached.containsKey(taker)) {
            ReplicaPosition seat = reached.get(taker);
            int holder = seat.holder();
            seatsOf(holder).removeLastOccurrence(seat);
            seat.slot().put(seat.position(), taker);
            seatsOf(taker).addFirst(seat);
            taker = holder;
        }
    }
}
