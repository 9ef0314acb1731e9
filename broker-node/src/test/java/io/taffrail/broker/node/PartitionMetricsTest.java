// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.taffrail.broker.replication.LeaderPartitionStats;
import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataChange.PartitionChanged;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PartitionMetricsTest {
    private static final String TOPIC = "orders";

    private static PartitionEntry entry(int partition, Integer... isr) {
        return new PartitionEntry(
                SampleCluster.topicId(TOPIC),
                partition,
                List.of(
                        SampleCluster.replica(1, ReplicaFault.NONE),
                        SampleCluster.replica(2, ReplicaFault.NONE),
                        SampleCluster.replica(3, ReplicaFault.NONE)),
                isr.length == 0 ? OptionalInt.empty() : OptionalInt.of(isr[0]),
                0,
                9,
                List.of(isr),
                List.of(),
                List.of(),
                2,
                false,
                List.of(),
                List.of());
    }

    private static LeaderPartitionStats led(int partition, Integer... isr) {
        return new LeaderPartitionStats(
                new TopicPartition(TOPIC, SampleCluster.topicId(TOPIC), partition),
                entry(partition, isr),
                100,
                OptionalLong.of(90),
                10,
                2_000_000_000L);
    }

    private static List<String> scrape(
            Optional<Supplier<Collection<LeaderPartitionStats>>> led,
            Optional<Supplier<MetadataImage>> cluster) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        registry.getPrometheusRegistry().register(new PartitionMetrics(led, cluster));
        return registry.scrape().lines().filter(line -> !line.startsWith("#")).toList();
    }

    @Test
    void countsAllPartitionsAndListsThoseWithProblemsFirst() {
        List<LeaderPartitionStats> led =
                IntStream.range(0, 250)
                        .mapToObj(each ->
                                switch (each) {
                                    case 240 -> led(each, 1);
                                    case 230 -> led(each, 1, 2);
                                    default -> led(each, 1, 2, 3);
                                })
                        .toList();

        assertThat(scrape(Optional.of(() -> led), Optional.empty()))
                .contains(
                        "taffrail_partitions_under_replicated 2.0",
                        "taffrail_partitions_at_min_isr 1.0",
                        "taffrail_partitions_under_min_isr 1.0",
                        "taffrail_partitions_unlisted 150.0",
                        "taffrail_replication_lag_records 2500.0",
                        "taffrail_replication_lag_seconds 2.0",
                        "taffrail_partition_under_min_isr{partition=\"240\",topic=\"orders\"} 1.0",
                        "taffrail_partition_at_min_isr{partition=\"230\",topic=\"orders\"} 1.0",
                        "taffrail_partition_high_watermark{partition=\"0\",topic=\"orders\"} 90.0")
                .hasSizeLessThan(8 * PartitionMetrics.LISTED);
    }

    /** Prometheus rejects a page that has a time series twice. */
    @Test
    void listsAPartitionOnceWhoseLeaderDoesNotKnowYetThatItLeadsNoMore() {
        MetadataImage image =
                SampleCluster.after(
                        SampleCluster.withTopic(
                                SampleCluster.withBrokers(1, 2, 3), TOPIC, 2, 1, 2, 3),
                        new PartitionChanged(entry(1)));

        List<String> page =
                scrape(
                        Optional.of(() -> List.of(led(0, 1, 2, 3), led(1, 1, 2, 3))),
                        Optional.of(() -> image));

        assertThat(page)
                .contains("taffrail_controller_partitions_offline 1.0")
                .filteredOn(line -> line.startsWith("taffrail_partition_offline"))
                .containsExactlyInAnyOrder(
                        "taffrail_partition_offline{partition=\"0\",topic=\"orders\"} 0.0",
                        "taffrail_partition_offline{partition=\"1\",topic=\"orders\"} 1.0");
    }

    @Test
    void countsPartitionsThatLackReplicas() {
        MetadataImage image =
                SampleCluster.after(
                        SampleCluster.withTopic(
                                SampleCluster.withBrokers(1, 2, 3), TOPIC, 2, 1, 2, 3),
                        new PartitionChanged(
                                SampleCluster.partition(SampleCluster.topicId(TOPIC), 1, 1)));

        assertThat(scrape(Optional.empty(), Optional.of(() -> image)))
                .contains("taffrail_controller_partitions_lacking_replicas 1.0");
    }
}
