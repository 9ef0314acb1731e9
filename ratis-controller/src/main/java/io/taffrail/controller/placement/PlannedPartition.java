// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Holds the planned replica assignment of one partition. Each change also updates the {@link
 * ReplicaDistribution} of its topic and that of the cluster. For one thread.
 */
final class PlannedPartition {
    static final int LEADER = 0;
    static final int HEIR = 1;

    private final ReplicaDistribution topic;
    private final ReplicaDistribution cluster;
    private final long bytes;
    private final List<Integer> original;
    private List<Integer> brokerIds;

    /** Creates a slot for an assignment that both loads include already. */
    PlannedPartition(
            ReplicaDistribution topic,
            ReplicaDistribution cluster,
            List<Integer> brokerIds,
            long bytes) {
        this.topic = topic;
        this.cluster = cluster;
        this.bytes = bytes;
        this.original = brokerIds;
        this.brokerIds = brokerIds;
    }

    ReplicaDistribution topic() {
        return topic;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the assignment before the plan. */
    List<Integer> original() {
        return original;
    }

    List<Integer> brokerIds() {
        return brokerIds;
    }

    int leader() {
        return brokerIds.get(LEADER);
    }

    boolean isOn(int brokerId) {
        return brokerIds.contains(brokerId);
    }

    /** Returns the brokers that have to copy the partition. */
    List<Integer> added() {
        return brokerIds.stream().filter(id -> !original.contains(id)).toList();
    }

    void assign(List<Integer> next) {
        topic.subtract(brokerIds, bytes);
        cluster.subtract(brokerIds, bytes);
        brokerIds = List.copyOf(next);
        topic.add(brokerIds, bytes);
        cluster.add(brokerIds, bytes);
    }

    /**
     * Puts a broker at a position, which may be the one after the last. If the broker has a replica
     * already, the two replicas swap positions.
     */
    void put(int position, int brokerId) {
        List<Integer> next = new ArrayList<>(brokerIds);
        if (isOn(brokerId)) {
            Collections.swap(next, position, next.indexOf(brokerId));
        } else if (position == next.size()) {
            next.add(brokerId);
        } else {
            next.set(position, brokerId);
        }
        assign(next);
    }

    /** Groups slots, and keeps their order. */
    static <K> Map<K, List<PlannedPartition>> grouped(
            List<PlannedPartition> slots, Function<PlannedPartition, K> key) {
        return slots.stream()
                .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
    }
}
