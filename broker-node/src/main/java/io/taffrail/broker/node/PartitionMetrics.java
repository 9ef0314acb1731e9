// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.taffrail.api.v1.ClusterHealth;
import io.taffrail.broker.admin.health.AssignmentHealth;
import io.taffrail.broker.admin.health.PartitionHealthCounts;
import io.taffrail.broker.admin.health.PartitionLoss;
import io.taffrail.broker.replication.LeaderPartitionStats;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Metrics of partitions, computed at each scrape. Totals count all partitions. At most {@link
 * #LISTED} partitions are also listed one by one, those with problems first, so that a scrape stays
 * small. Thread-safe.
 */
final class PartitionMetrics implements MultiCollector {
    /** Maximum number of partitions that a broker lists, and of offline ones on a controller. */
    static final int LISTED = 100;

    private static final Comparator<LeaderPartitionStats> WORST_FIRST =
            Comparator.comparing((LeaderPartitionStats each) -> !each.metadata().isUnderMinIsr())
                    .thenComparing(each -> !each.metadata().isUnderReplicated())
                    .thenComparing(each -> each.partition().topic())
                    .thenComparingInt(each -> each.partition().partition());

    private final Optional<Supplier<Collection<LeaderPartitionStats>>> led;
    private final Optional<Supplier<MetadataImage>> cluster;

    /**
     * Creates the metrics.
     *
     * @param led returns the partitions that this node leads; empty if it is no broker
     * @param cluster returns the cluster's metadata if this node is the active controller,
     *     otherwise {@link MetadataImage#EMPTY}; empty if it is no controller
     */
    PartitionMetrics(
            Optional<Supplier<Collection<LeaderPartitionStats>>> led,
            Optional<Supplier<MetadataImage>> cluster) {
        this.led = led;
        this.cluster = cluster;
    }

    @Override
    public MetricSnapshots collect() {
        List<MetricSnapshot> metrics = new ArrayList<>();
        Map<Labels, Integer> offline = new LinkedHashMap<>();
        led.ifPresent(each -> addLed(each.get(), metrics, offline));
        cluster.ifPresent(each -> addCluster(each.get(), metrics, offline));
        metrics.add(
                gauge(
                        "taffrail_partition_offline",
                        "1 if the partition has no leader, as the active controller reports; 0 on"
                                + " its leader",
                        offline.entrySet().stream()
                                .map(each -> point(each.getValue(), each.getKey()))
                                .toList()));
        return new MetricSnapshots(metrics);
    }

    // Partitions that this broker leads

    private static void addLed(
            Collection<LeaderPartitionStats> partitions,
            List<MetricSnapshot> metrics,
            Map<Labels, Integer> offline) {
        metrics.add(
                total(
                        "taffrail_partitions_under_replicated",
                        "Partitions led by this broker that have a replica outside the ISR",
                        count(partitions, each -> each.metadata().isUnderReplicated())));
        metrics.add(
                total(
                        "taffrail_partitions_at_min_isr",
                        "Partitions led by this broker that refuse writes with acks=all if they"
                                + " lose one more replica",
                        count(partitions, LeaderPartitionStats::isAtMinIsr)));
        metrics.add(
                total(
                        "taffrail_partitions_under_min_isr",
                        "Partitions led by this broker that refuse writes with acks=all, because"
                                + " the ISR is too small",
                        count(partitions, each -> each.metadata().isUnderMinIsr())));
        metrics.add(
                total(
                        "taffrail_replication_lag_records",
                        "Records that the slowest followers lack, sum of the partitions led by"
                                + " this broker",
                        partitions.stream().mapToLong(LeaderPartitionStats::lagRecords).sum()));
        metrics.add(
                total(
                        "taffrail_replication_lag_seconds",
                        "Longest time since a follower of this broker last had all records of a"
                                + " partition",
                        seconds(
                                partitions.stream()
                                        .mapToLong(LeaderPartitionStats::lagNanos)
                                        .max())));
        List<LeaderPartitionStats> listed =
                partitions.stream().sorted(WORST_FIRST).limit(LISTED).toList();
        metrics.add(
                total(
                        "taffrail_partitions_unlisted",
                        "Partitions led by this broker that have no metrics of their own, because"
                                + " a broker lists at most "
                                + LISTED,
                        partitions.size() - listed.size()));
        metrics.addAll(new Listed(listed).metrics());
        listed.forEach(each -> offline.put(labels(each), 0));
    }

    private static long count(
            Collection<LeaderPartitionStats> partitions, Predicate<LeaderPartitionStats> which) {
        return partitions.stream().filter(which).count();
    }

    private static double seconds(OptionalLong nanos) {
        return nanos.orElse(0) / 1e9;
    }

    /** Partitions with metrics of their own. */
    private record Listed(List<LeaderPartitionStats> partitions) {
        List<MetricSnapshot> metrics() {
            return List.of(
                    each(
                            "taffrail_partition_log_end_offset",
                            "Offset that the next record of the partition will get",
                            LeaderPartitionStats::logEndOffset),
                    each(
                            "taffrail_partition_high_watermark",
                            "Offset below which all records of the partition are committed; NaN"
                                    + " while a new leader does not know it",
                            each ->
                                    each.highWatermark().isPresent()
                                            ? each.highWatermark().getAsLong()
                                            : Double.NaN),
                    each(
                            "taffrail_partition_lag_records",
                            "Records that the slowest follower of the partition lacks",
                            LeaderPartitionStats::lagRecords),
                    flag(
                            "taffrail_partition_under_replicated",
                            "1 if the partition has a replica outside the ISR, else 0",
                            each -> each.metadata().isUnderReplicated()),
                    flag(
                            "taffrail_partition_at_min_isr",
                            "1 if the partition refuses writes with acks=all after the loss of one"
                                    + " more replica, else 0",
                            LeaderPartitionStats::isAtMinIsr),
                    flag(
                            "taffrail_partition_under_min_isr",
                            "1 if the partition refuses writes with acks=all, because the ISR is"
                                    + " too small, else 0",
                            each -> each.metadata().isUnderMinIsr()));
        }

        private MetricSnapshot flag(
                String name, String help, Predicate<LeaderPartitionStats> value) {
            return each(name, help, each -> value.test(each) ? 1 : 0);
        }

        private MetricSnapshot each(
                String name, String help, ToDoubleFunction<LeaderPartitionStats> value) {
            return gauge(
                    name,
                    help,
                    partitions.stream()
                            .map(each -> point(value.applyAsDouble(each), labels(each)))
                            .toList());
        }
    }

    // The cluster, on controllers

    private static void addCluster(
            MetadataImage image, List<MetricSnapshot> metrics, Map<Labels, Integer> offline) {
        ClusterHealth health = PartitionHealthCounts.of(image);
        metrics.add(
                ofCluster(
                        "partitions_offline",
                        "Partitions without a leader",
                        health.getLeaderlessPartitionCount()));
        metrics.add(
                ofCluster(
                        "partitions_under_min_isr",
                        "Partitions whose ISR is too small for writes with acks=all",
                        health.getUnderMinIsrPartitionCount()));
        metrics.add(
                ofCluster(
                        "partitions_under_replicated",
                        "Partitions that have a replica outside the ISR",
                        health.getUnderReplicatedPartitionCount()));
        metrics.add(
                ofCluster(
                        "partitions_lacking_replicas",
                        "Partitions with fewer replicas than their topic's replication factor",
                        AssignmentHealth.countLacking(image)));
        metrics.add(
                ofCluster(
                        "partitions_contradicted",
                        "Partitions whose leader lacks committed records that another replica has",
                        health.getContradictedPartitionCount()));
        metrics.add(
                ofCluster(
                        "partitions_possible_loss",
                        "Partitions that may lack acknowledged records, until an operator accepts that",
                        PartitionLoss.in(image).stream()
                                .filter(PartitionLoss::needsOperator)
                                .count()));
        metrics.add(
                ofCluster(
                        "replicas_faulty",
                        "Replicas that may lack records, because they are damaged or lost",
                        health.getFaultyReplicaCount()));
        metrics.add(
                ofCluster(
                        "brokers_fenced",
                        "Registered brokers that count as dead",
                        image.brokers().stream().filter(BrokerEntry::fenced).count()));
        offline.putAll(offline(image)); // replaces the 0 of a leader that has not stopped yet
    }

    private static Map<Labels, Integer> offline(MetadataImage image) {
        Map<Labels, Integer> found = new LinkedHashMap<>();
        image.forEachPartition(partition -> {
            if (partition.leader().isEmpty() && found.size() < LISTED) {
                String topic = image.topic(partition.topicId()).orElseThrow().topic().name();
                found.put(labels(topic, partition.partition()), 1);
            }
        });
        return found;
    }

    private static MetricSnapshot ofCluster(String name, String help, long value) {
        return total(
                "taffrail_controller_" + name,
                help + ". Counted by the active controller; 0 on the others",
                value);
    }

    // Snapshots

    private static Labels labels(LeaderPartitionStats led) {
        return labels(led.partition().topic(), led.partition().partition());
    }

    private static Labels labels(String topic, int partition) {
        return Labels.of("topic", topic, "partition", String.valueOf(partition));
    }

    private static GaugeDataPointSnapshot point(double value, Labels labels) {
        return new GaugeDataPointSnapshot(value, labels, null);
    }

    private static MetricSnapshot total(String name, String help, Number value) {
        return gauge(name, help, List.of(point(value.doubleValue(), Labels.EMPTY)));
    }

    private static MetricSnapshot gauge(
            String name, String help, List<GaugeDataPointSnapshot> points) {
        return new GaugeSnapshot(new MetricMetadata(name, help), points);
    }
}
