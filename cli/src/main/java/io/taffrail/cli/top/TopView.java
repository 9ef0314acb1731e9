// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.HealthProblem;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionOffsets;
import io.taffrail.client.admin.ReplicaDescription;
import io.taffrail.model.TopicId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * Computes the figures that {@code taffrail top} shows, such as records per second for each broker
 * and partition, from two snapshots of the cluster.
 *
 * @param problems the reasons that {@code cluster health} gives, or an empty list if the cluster is
 *     healthy
 * @param partitions all partitions, ordered by topic and number
 */
record TopView(
        ClusterDescription cluster,
        List<HealthProblem> problems,
        List<Broker> brokers,
        List<TopRow.Partition> partitions) {
    /**
     * Load of a broker.
     *
     * @param recordsPerSecond records appended to the partitions that the broker leads; empty if
     *     unknown
     */
    record Broker(
            BrokerSummary summary, int leaders, int replicas, OptionalDouble recordsPerSecond) {}

    /**
     * Compares two snapshots.
     *
     * @param before earlier snapshot; without one, no rate is known
     */
    static TopView of(Optional<TopSnapshot> before, TopSnapshot now) {
        Map<TopicId, TopSnapshot.Topic> earlier = new HashMap<>();
        before.ifPresent(snapshot ->
                snapshot.topics().forEach(t -> earlier.put(t.description().topicId(), t)));
        List<TopRow.Partition> partitions = new ArrayList<>();
        for (TopSnapshot.Topic topic : now.topics()) {
            Optional<TopSnapshot.Topic> old =
                    Optional.ofNullable(earlier.get(topic.description().topicId()));
            for (PartitionDescription partition : topic.description().partitions()) {
                partitions.add(
                        new TopRow.Partition(
                                topic.description().topic(),
                                partition,
                                old.map(o -> rate(o, topic, partition.partition()))
                                        .orElse(OptionalDouble.empty())));
            }
        }
        Map<Integer, Load> loads = Load.of(partitions);
        return new TopView(
                now.cluster(),
                now.problems(),
                now.cluster().brokers().stream()
                        .map(b -> loads.getOrDefault(b.brokerId(), new Load()).of(b))
                        .toList(),
                List.copyOf(partitions));
    }

    /**
     * Returns the records per second between two answers. The rate is unknown if a leader did not
     * report its log end, or if the log end moved back, because a new leader truncated the log.
     */
    private static OptionalDouble rate(
            TopSnapshot.Topic before, TopSnapshot.Topic now, int partition) {
        Optional<Long> from = logEnd(before, partition);
        Optional<Long> to = logEnd(now, partition);
        long nanos = now.nanos() - before.nanos();
        if (from.isEmpty() || to.isEmpty() || to.get() < from.get() || nanos <= 0) {
            return OptionalDouble.empty();
        }
        return OptionalDouble.of((to.get() - from.get()) * 1e9 / nanos);
    }

    /** Returns the log end offset. Partitions are numbered from 0 and never removed. */
    private static Optional<Long> logEnd(TopSnapshot.Topic topic, int partition) {
        List<PartitionDescription> partitions = topic.description().partitions();
        return partition < partitions.size()
                ? partitions.get(partition).offsets().map(PartitionOffsets::logEndOffset)
                : Optional.empty();
    }

    /** Sums over the partitions of a broker. */
    private static final class Load {
        private int leaders;
        private int replicas;
        private OptionalDouble recordsPerSecond = OptionalDouble.empty();

        /** Returns the loads by broker id. Brokers without replicas are missing. */
        static Map<Integer, Load> of(List<TopRow.Partition> partitions) {
            Map<Integer, Load> loads = new HashMap<>();
            for (TopRow.Partition row : partitions) {
                for (ReplicaDescription replica : row.state().replicas()) {
                    loads.computeIfAbsent(replica.brokerId(), id -> new Load()).replicas++;
                }
                row.state()
                        .leaderId()
                        .ifPresent(id -> loads.computeIfAbsent(id, leader -> new Load()).lead(row));
            }
            return loads;
        }

        private void lead(TopRow.Partition row) {
            leaders++;
            row.recordsPerSecond()
                    .ifPresent(rate ->
                            recordsPerSecond =
                                    OptionalDouble.of(recordsPerSecond.orElse(0) + rate));
        }

        Broker of(BrokerSummary broker) {
            return new Broker(broker, leaders, replicas, recordsPerSecond);
        }
    }

    /** Returns the records per second of the whole cluster, or empty if they are unknown. */
    OptionalDouble recordsPerSecond() {
        return TopRow.sum(partitions.stream());
    }
}
