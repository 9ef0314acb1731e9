// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.controller.placement.ByteBalancer.Keep;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/**
 * Runs the balancers of a rebalancing plan in order, and repeats them until a round changes
 * nothing. Where even replica counts and even bytes conflict, it chooses between them. For one
 * thread.
 */
final class BalancerPipeline {
    private static final int MAX_ROUNDS = 8;

    /** Difference between brokers below which even counts matter more than even bytes. */
    private static final long SMALL_BYTES = 1 << 20;

    /**
     * Replicas with data for each broker. With fewer, uneven counts would leave whole topics on one
     * broker.
     */
    private static final int MANY_REPLICAS = 8;

    private final BalancePlanBuilder balance;
    private final ByteTolerance tolerance;
    private final boolean sizesKnown;
    private boolean countsGaveWay;

    BalancerPipeline(BalancePlanBuilder balance, boolean sizesKnown) {
        this.balance = balance;
        this.tolerance = new ByteTolerance(balance);
        this.sizesKnown = sizesKnown;
    }

    /**
     * Runs the balancers until a round changes nothing. The next plan would begin with that round,
     * so it is empty.
     */
    void run() {
        for (int round = 0; round < MAX_ROUNDS && !balance.slots().isEmpty(); round++) {
            Map<PlannedPartition, List<Integer>> before = balance.assignments();
            new FullBrokerBalancer(balance).run();
            new RackBalancer(balance).run();
            spreadReplicas(before);
            new LeaderBalancer(balance.cluster(), balance.brokers()).run(balance.slots());

            if (sizesKnown) {
                new FailoverBalancer(balance, tolerance).run();
            }
            if (balance.assignments().equals(before)) {
                return;
            }
        }
    }

    /**
     * Evens out counts and bytes. Both may be impossible: if one of 100 partitions has a third of
     * all bytes, one of three brokers should have little else. The counts give way only if the
     * bytes gain much.
     */
    private void spreadReplicas(Map<PlannedPartition, List<Integer>> before) {
        Map<PlannedPartition, List<Integer>> start = balance.assignments();
        countsGaveWay = false;
        long startGap = gapBytes();
        new ReplicaBalancer(balance, (slot, from, to) -> true).run();
        for (ReplicaDistribution topic : balance.topics().keySet()) {
            long accepted = tolerance.ofTopic(topic);
            new ByteBalancer(balance, tolerance, topic, Keep.ALL_COUNTS, before)
                    .run(accepted + accepted / 10, accepted);
        }
        levelBytes(Keep.ALL_COUNTS, before);
        long evenCountsGap = gapBytes();
        if (!isLarge(evenCountsGap) || !hasManyReplicas()) {
            return;
        }
        Map<PlannedPartition, List<Integer>> evenCounts = balance.assignments();
        if (isMuchLess(startGap, evenCountsGap)) {
            balance.restore(start);
        }
        levelBytes(Keep.TOPIC_COUNTS, before);
        if (isLarge(gapBytes())) {
            levelBytes(Keep.UNIFORM_TOPIC_COUNTS, before);
        }
        new ByteBalancer(balance, tolerance, balance.cluster(), Keep.NO_COUNTS, before)
                .run(tolerance.percent(20), tolerance.percent(16));
        new ReplicaBalancer(
                        balance,
                        (slot, from, to) ->
                                tolerance.isNegligible(slot.bytes())
                                        || tolerance.keepsTotal(from, to, slot.bytes()))
                .run();
        countsGaveWay = isMuchLess(gapBytes(), evenCountsGap);
        if (!countsGaveWay) {
            balance.restore(evenCounts);
        }
    }

    /** Returns whether the result has uneven counts for the sake of even bytes. */
    boolean countsGaveWay() {
        return countsGaveWay;
    }

    private void levelBytes(Keep keep, Map<PlannedPartition, List<Integer>> before) {
        new ByteBalancer(balance, tolerance, balance.cluster(), keep, before)
                .run(tolerance.accepted(), tolerance.aim());
    }

    private long gapBytes() {
        LongSummaryStatistics bytes = balance.ofBrokers(balance.cluster()::bytes);
        return bytes.getMax() - bytes.getMin();
    }

    private boolean isLarge(long gap) {
        return gap > Math.max(SMALL_BYTES, tolerance.percent(15));
    }

    private boolean isMuchLess(long gap, long other) {
        long promised = tolerance.percent(20);
        return gap <= other / 2 || (gap <= promised && other > promised);
    }

    private boolean hasManyReplicas() {
        long replicas =
                balance.slots().stream()
                        .filter(slot -> slot.bytes() > 0)
                        .mapToLong(slot -> slot.brokerIds().size())
                        .sum();
        return replicas >= (long) MANY_REPLICAS * balance.brokers().size();
    }
}
