// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Balancer that evens out the bytes of one topic, or of all. Each step moves a replica to an
 * emptier broker, or swaps it for a smaller one. For one thread and one run.
 */
final class ByteBalancer {
    /** Numbers of replicas that must stay as even as they are. */
    enum Keep {
        ALL_COUNTS,
        TOPIC_COUNTS,
        /** Counts of the topics whose partitions have similar sizes. */
        UNIFORM_TOPIC_COUNTS,
        NO_COUNTS
    }

    /** Most bytes that a step may copy for each byte that it evens out. */
    private static final int MAX_COST = 30;

    private record Step(PlannedPartition given, Optional<PlannedPartition> returned) {}

    private final BalancePlanBuilder balance;
    private final ByteTolerance tolerance;
    private final ReplicaDistribution load;
    private final Keep keep;
    private final Map<PlannedPartition, List<Integer>> before;
    private final Map<ReplicaDistribution, PartitionsByBroker> holdings =
            new HashMap<>(); // looked up only, never iterated

    /**
     * @param load load of a topic or of the cluster
     * @param before assignments from which the copies are counted
     */
    ByteBalancer(
            BalancePlanBuilder balance,
            ByteTolerance tolerance,
            ReplicaDistribution load,
            Keep keep,
            Map<PlannedPartition, List<Integer>> before) {
        this.balance = balance;
        this.tolerance = tolerance;
        this.load = load;
        this.keep = keep;
        this.before = before;
    }

    /**
     * Brings the brokers within {@code aimBytes} of each other, if they differ by more than {@code
     * acceptedBytes}.
     */
    void run(long acceptedBytes, long aimBytes) {
        if (balance.level(load::bytes, acceptedBytes, this::step)) {
            balance.level(load::bytes, aimBytes, this::step);
        }
    }

    private PartitionsByBroker holdingsOf(ReplicaDistribution scope) {
        return holdings.computeIfAbsent(
                scope,
                key -> new PartitionsByBroker(balance.topics().getOrDefault(key, balance.slots())));
    }

    private boolean step(int giver, int taker) {
        if (!holdingsOf(load).mayReach(giver, taker, balance.racks())) {
            return false;
        }
        Optional<Step> step =
                holdingsOf(load)
                        .choose(
                                giver,
                                slot ->
                                        !tolerance.isNegligible(slot.bytes())
                                                && balance.mayMove(slot, giver, taker),
                                sample -> new Search(giver, taker).among(sample));
        if (step.isPresent()) {
            move(step.get().given(), giver, taker);
            step.get().returned().ifPresent(slot -> move(slot, taker, giver));
        }
        return step.isPresent();
    }

    private void move(PlannedPartition slot, int from, int to) {
        holdingsOf(slot.topic()).moved(slot, from, to);
        if (load != slot.topic()) {
            holdingsOf(load).moved(slot, from, to);
        }
        balance.move(slot, from, to);
    }

    /** Returns the bytes that a move adds to the copies. A planned copy goes elsewhere for free. */
    private long cost(PlannedPartition slot, int from, int to) {
        List<Integer> holders = before.get(slot);
        return (holders.contains(from) ? slot.bytes() : 0)
                - (holders.contains(to) ? slot.bytes() : 0);
    }

    private boolean mayBeUneven(ReplicaDistribution topic) {
        return keep == Keep.NO_COUNTS
                || (keep == Keep.UNIFORM_TOPIC_COUNTS && tolerance.isSkewed(topic));
    }

    private boolean keepsTopic(PlannedPartition slot, int from, int to) {
        return mayBeUneven(slot.topic())
                || (slot.topic().replicas(from) > slot.topic().replicas(to)
                        && tolerance.keepsTopic(slot.topic(), from, to, slot.bytes()));
    }

    /** Search for the step between two brokers that evens out much and copies little. */
    private final class Search {
        private final int giver;
        private final int taker;
        private final long gapBytes;
        private final Map<ReplicaDistribution, List<PlannedPartition>> partners =
                new HashMap<>(); // never iterated
        private Optional<Step> best = Optional.empty();
        private double bestWorth;

        Search(int giver, int taker) {
            this.giver = giver;
            this.taker = taker;
            this.gapBytes = load.bytes(giver) - load.bytes(taker);
        }

        Optional<Step> among(List<PlannedPartition> sample) {
            for (PlannedPartition given : sample) {
                consider(given, Optional.empty());
                partnersIn(given.topic()).forEach(slot -> consider(given, Optional.of(slot)));
                if (load != given.topic() && keepsTopic(given, giver, taker)) {
                    partnersIn(load).forEach(slot -> consider(given, Optional.of(slot)));
                }
            }
            return best;
        }

        private List<PlannedPartition> partnersIn(ReplicaDistribution scope) {
            return partners.computeIfAbsent(
                    scope,
                    key ->
                            holdingsOf(key)
                                    .next(taker, slot -> balance.mayMove(slot, taker, giver)));
        }

        private void consider(PlannedPartition given, Optional<PlannedPartition> returned) {
            long shifted = given.bytes() - (returned.isPresent() ? returned.get().bytes() : 0);
            long gain = Math.min(shifted, gapBytes - shifted);
            if (gain <= bestWorth || tolerance.isNegligible(gain)) {
                return;
            }
            long copied =
                    cost(given, giver, taker)
                            + (returned.isPresent() ? cost(returned.get(), taker, giver) : 0);
            double costPerByte = Math.max(0.0, (double) copied / gain);
            double worth = gain / (1 + costPerByte * costPerByte);
            if (costPerByte <= MAX_COST
                    && worth > bestWorth
                    && isAllowed(given, returned, shifted)) {
                best = Optional.of(new Step(given, returned));
                bestWorth = worth;
            }
        }

        private boolean isAllowed(
                PlannedPartition given, Optional<PlannedPartition> returned, long shifted) {
            if (returned.isEmpty()) {
                ReplicaDistribution cluster = balance.cluster();
                return (keep != Keep.ALL_COUNTS
                                || cluster.replicas(giver) > cluster.replicas(taker))
                        && keepsTopic(given, giver, taker);
            }
            if (given.topic() == returned.get().topic()) {
                return mayBeUneven(given.topic())
                        || tolerance.keepsTopic(given.topic(), giver, taker, shifted);
            }
            return keepsTopic(given, giver, taker) && keepsTopic(returned.get(), taker, giver);
        }
    }
}
