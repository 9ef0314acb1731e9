// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import io.taffrail.cli.cluster.LaggingReplicas;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionTier;
import io.taffrail.client.admin.ReplicaProgress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Holds one row of the lower table of {@code taffrail top}: a partition, or a topic with all its
 * partitions.
 */
sealed interface TopRow {
    /** Conditions of a partition, the most serious last. */
    enum Condition {
        HEALTHY,
        /** A replica is not in sync. */
        UNDER_REPLICATED,
        /** Writes with acks=all fail. */
        UNDER_MIN_ISR,
        LEADERLESS
    }

    /** Returns the name of the topic. */
    String topic();

    /** Returns the condition, of a topic that of its worst partition. */
    Condition condition();

    /** Returns the number of replicas outside the ISR, except replicas that a reassignment adds. */
    int outOfSync();

    /** Returns the number of records appended per second, or empty if it is unknown. */
    OptionalDouble recordsPerSecond();

    /** Returns how many records the slowest replica is behind its leader. */
    OptionalLong lagRecords();

    /** Returns the size of the leaders' logs. */
    OptionalLong logBytes();

    /** Returns what the leaders report of their uploads. Empty unless the topic is tiered. */
    Stream<PartitionTier> tiers();

    /** Returns the size of the records in the object store. */
    default OptionalLong remoteBytes() {
        return tiers().mapToLong(PartitionTier::remoteBytes).reduce(Long::sum);
    }

    /** Returns the longest time for which a closed segment has waited for its upload. */
    default Optional<Duration> uploadLag() {
        return tiers().map(PartitionTier::uploadLag).max(Comparator.naturalOrder());
    }

    /** Row of a partition. */
    record Partition(String topic, PartitionDescription state, OptionalDouble recordsPerSecond)
            implements TopRow {
        @Override
        public Condition condition() {
            if (state.leaderId().isEmpty()) {
                return Condition.LEADERLESS;
            }
            if (state.isr().size() < state.effectiveMinIsr()) {
                return Condition.UNDER_MIN_ISR;
            }
            return outOfSync() > 0 ? Condition.UNDER_REPLICATED : Condition.HEALTHY;
        }

        @Override
        public int outOfSync() {
            return LaggingReplicas.of(state).size();
        }

        @Override
        public OptionalLong lagRecords() {
            return state.replicas().stream()
                    .flatMap(replica -> replica.progress().stream())
                    .mapToLong(ReplicaProgress::lagRecords)
                    .max();
        }

        /** Returns the size of the leader's log; the sizes of other replicas are unknown. */
        @Override
        public OptionalLong logBytes() {
            return state.sizeBytes();
        }

        @Override
        public Stream<PartitionTier> tiers() {
            return state.tier().stream();
        }

        @Override
        public String toString() {
            return PartitionRef.of(topic, state.partition()).toString();
        }
    }

    /** Row of a topic, which has at least one partition. */
    record Topic(String topic, List<Partition> partitions) implements TopRow {
        @Override
        public Condition condition() {
            return partitions.stream()
                    .map(Partition::condition)
                    .max(Comparator.naturalOrder())
                    .orElse(Condition.HEALTHY);
        }

        @Override
        public int outOfSync() {
            return partitions.stream().mapToInt(Partition::outOfSync).sum();
        }

        @Override
        public OptionalDouble recordsPerSecond() {
            return sum(partitions.stream());
        }

        @Override
        public OptionalLong lagRecords() {
            return partitions.stream().flatMapToLong(row -> row.lagRecords().stream()).max();
        }

        @Override
        public OptionalLong logBytes() {
            return partitions.stream()
                    .flatMapToLong(row -> row.logBytes().stream())
                    .reduce(Long::sum);
        }

        @Override
        public Stream<PartitionTier> tiers() {
            return partitions.stream().flatMap(Partition::tiers);
        }
    }

    /** Returns the sum of the rates that are known, or empty if none is. */
    static OptionalDouble sum(Stream<Partition> partitions) {
        return partitions
                .flatMapToDouble(row -> row.recordsPerSecond().stream())
                .reduce(Double::sum);
    }
}
