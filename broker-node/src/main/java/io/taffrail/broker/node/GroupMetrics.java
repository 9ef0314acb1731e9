// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.taffrail.broker.coordinator.GroupMemory;
import io.taffrail.broker.groups.service.GroupMetricsSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** Metrics of the consumer groups that this broker coordinates. Their number is bounded. */
final class GroupMetrics implements MultiCollector {
    private final GroupMetricsSource figures;

    GroupMetrics(GroupMetricsSource figures) {
        this.figures = figures;
    }

    @Override
    public MetricSnapshots collect() {
        GroupMetricsSource.Snapshot latest = figures.latest();
        return new MetricSnapshots(
                gauge(
                        "taffrail_groups",
                        "Consumer groups coordinated by this broker",
                        latest.groups()),
                gauge(
                        "taffrail_group_members",
                        "Members of the consumer groups coordinated by this broker",
                        latest.members()),
                counter(
                        "taffrail_group_commits",
                        "Positions that consumer groups committed",
                        figures.commits()),
                counter(
                        "taffrail_group_rebalances",
                        "Changes to the assignment of a consumer group's partitions",
                        figures.rebalances()),
                gauge(
                        "taffrail_group_partitions_unlisted",
                        "Partitions of consumer groups that have no metrics of their own, because a"
                                + " broker lists at most "
                                + GroupMetricsSource.LISTED,
                        latest.unlisted()),
                memory(
                        "taffrail_group_memory_bytes",
                        "Estimated memory of consumer groups: stored, writers (a part of stored), members or requests",
                        GroupMemory.Part::bytes),
                memory(
                        "taffrail_group_memory_limit_bytes",
                        "Share of groups.max.bytes for this part of the consumer groups",
                        GroupMemory.Part::limitBytes),
                new GaugeSnapshot(
                        new MetricMetadata(
                                "taffrail_group_expired_records",
                                "Offsets that were deleted before the consumer group read them, until it continues"),
                        latest.expired().stream().map(GroupMetrics::expiredPoint).toList()),
                new GaugeSnapshot(
                        new MetricMetadata(
                                "taffrail_group_retention_used_ratio",
                                "Largest part of a topic's retention.ms or retention.bytes that the unread records of the consumer group have used"),
                        latest.retentionUsed().stream().map(GroupMetrics::usedPoint).toList()),
                new GaugeSnapshot(
                        new MetricMetadata(
                                "taffrail_group_lag_records",
                                "Committed records of the partition that the consumer group has not"
                                        + " processed yet"),
                        latest.lags().stream().map(GroupMetrics::point).toList()));
    }

    private MetricSnapshot memory(
            String name, String help, ToLongFunction<GroupMemory.Part> value) {
        List<GaugeDataPointSnapshot> points = new ArrayList<>();
        for (GroupMemory.Part part : figures.memory()) {
            points.add(
                    new GaugeDataPointSnapshot(
                            (double) value.applyAsLong(part),
                            Labels.of("part", part.name()),
                            null));
        }
        return new GaugeSnapshot(new MetricMetadata(name, help), points);
    }

    private static GaugeDataPointSnapshot expiredPoint(GroupMetricsSource.Expired expired) {
        return new GaugeDataPointSnapshot(
                expired.records(), Labels.of("group", expired.groupId()), null);
    }

    private static GaugeDataPointSnapshot usedPoint(GroupMetricsSource.RetentionUsed used) {
        return new GaugeDataPointSnapshot(used.ratio(), Labels.of("group", used.groupId()), null);
    }

    private static GaugeDataPointSnapshot point(GroupMetricsSource.Lag lag) {
        return new GaugeDataPointSnapshot(
                lag.records(),
                Labels.of(
                        "group",
                        lag.groupId(),
                        "topic",
                        lag.topic(),
                        "partition",
                        String.valueOf(lag.partition())),
                null);
    }

    private static MetricSnapshot gauge(String name, String help, int value) {
        return new GaugeSnapshot(
                new MetricMetadata(name, help),
                List.of(new GaugeDataPointSnapshot(value, Labels.EMPTY, null)));
    }

    private static MetricSnapshot counter(String name, String help, long value) {
        return new CounterSnapshot(
                new MetricMetadata(name, help),
                List.of(new CounterDataPointSnapshot(value, Labels.EMPTY, null, 0)));
    }
}
