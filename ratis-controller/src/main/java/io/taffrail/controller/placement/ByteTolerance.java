// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.HashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;

/**
 * Says by how many bytes the brokers may differ, in total and within a topic, before a balancing
 * plan moves replicas between them. For the thread that makes the plan.
 */
final class ByteTolerance {
    /** Difference that is never worth a move. */
    private static final long TRIVIAL_BYTES = 16 << 10;

    private final BalancePlanBuilder balance;
    private final long meanBytes;
    private final long negligibleBytes;
    private final Map<ReplicaDistribution, LongSummaryStatistics> sizes =
            new HashMap<>(); // never iterated
    private final Map<ReplicaDistribution, Long> ofTopics =
            new HashMap<>(); // looked up only, never iterated

    ByteTolerance(BalancePlanBuilder balance) {
        this.balance = balance;
        this.meanBytes = (long) balance.ofBrokers(balance.cluster()::bytes).getAverage();
        this.negligibleBytes =
                (long)
                                balance.slots().stream()
                                        .mapToLong(PlannedPartition::bytes)
                                        .average()
                                        .orElse(0)
                        / 50;
    }

    /** Returns a percentage of a broker's mean bytes, or the trivial difference if that is more. */
    long percent(int percent) {
        return Math.max(TRIVIAL_BYTES, meanBytes / 100 * percent);
    }

    /** Returns the difference in total above which bytes are moved. */
    long accepted() {
        return percent(5);
    }

    /**
     * Returns the difference at which the moves end. It is lower, so that a few more records cause
     * no new ones.
     */
    long aim() {
        return percent(3);
    }

    /**
     * Returns the accepted difference within a topic: a fifth of its mean, or its largest
     * partition.
     */
    long ofTopic(ReplicaDistribution topic) {
        return ofTopics.computeIfAbsent(
                topic,
                load -> {
                    long largest = sizesOf(load).getMax();
                    long fifth = (long) balance.ofBrokers(load::bytes).getAverage() / 5;
                    return Math.max(TRIVIAL_BYTES, Math.max(largest, fifth));
                });
    }

    /** Returns whether a partition of the topic has more than twice the average size. */
    boolean isSkewed(ReplicaDistribution topic) {
        return sizesOf(topic).getMax() > 2 * sizesOf(topic).getAverage();
    }

    private LongSummaryStatistics sizesOf(ReplicaDistribution topic) {
        return sizes.computeIfAbsent(
                topic,
                load ->
                        balance.topics().get(load).stream()
                                .mapToLong(PlannedPartition::bytes)
                                .summaryStatistics());
    }

    /** Returns whether so few bytes are nothing beside an average partition. */
    boolean isNegligible(long bytes) {
        return bytes <= negligibleBytes;
    }

    boolean keepsTopic(ReplicaDistribution topic, int from, int to, long bytes) {
        return keeps(topic, ofTopic(topic), from, to, bytes);
    }

    boolean keepsTotal(int from, int to, long bytes) {
        return keeps(balance.cluster(), percent(4), from, to, bytes);
    }

    /**
     * Returns whether a shift of bytes brings two brokers closer together, or leaves them close to
     * all.
     */
    private boolean keeps(ReplicaDistribution load, long tolerance, int from, int to, long bytes) {
        if (bytes < 0) {
            return keeps(load, tolerance, /* from= */ to, /* to= */ from, -bytes);
        }
        if (bytes <= Math.max(0, load.bytes(from) - load.bytes(to))) {
            return true;
        }
        LongSummaryStatistics all = balance.ofBrokers(load::bytes);
        all.accept(load.bytes(from) - bytes);
        all.accept(load.bytes(to) + bytes);
        return all.getMax() - all.getMin() <= tolerance;
    }
}
