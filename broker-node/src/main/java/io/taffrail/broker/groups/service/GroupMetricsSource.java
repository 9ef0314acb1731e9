// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.service;

import io.taffrail.broker.coordinator.GroupCoordinators;
import io.taffrail.broker.coordinator.GroupCounts;
import io.taffrail.broker.coordinator.GroupMemory;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.groups.describe.GroupLagCalculator;
import io.taffrail.broker.groups.service.PositionSurvey.Committed;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Collects the numbers that metrics show about the consumer groups that this broker coordinates,
 * such as their lag, members and memory. A call returns the last snapshot and begins to collect the
 * next, so the numbers cost nothing if no one reads them. Thread-safe.
 */
public final class GroupMetricsSource {
    /** Maximum number of partitions whose lag is listed. */
    public static final int LISTED = 100;

    /** Maximum number of positions whose use of the retention is measured, the furthest behind. */
    private static final int MEASURED = 10_000;

    private static final Comparator<Lag> LARGEST_FIRST =
            Comparator.comparingLong(Lag::records)
                    .reversed()
                    .thenComparing(Lag::groupId)
                    .thenComparing(Lag::topic)
                    .thenComparingInt(Lag::partition);

    private final AtomicBoolean refreshing = new AtomicBoolean();
    private final GroupCoordinators coordinators;
    private final GroupLagCalculator groupLag;
    private final GroupRetentionRisk retention;
    private final GroupCounts counts;
    private final GroupMemory memory;
    private final Executor workers;
    private volatile Snapshot latest = new Snapshot(0, 0, List.of(), 0, List.of(), List.of());

    /**
     * Figures at one time.
     *
     * @param lags partitions with the largest lag, at most {@link #LISTED}
     * @param unlisted number of the other partitions
     * @param expired groups with the most expired records, at most {@link #LISTED}
     * @param retentionUsed groups that retention is nearest to, at most {@link #LISTED}
     */
    public record Snapshot(
            int groups,
            int members,
            List<Lag> lags,
            int unlisted,
            List<Expired> expired,
            List<RetentionUsed> retentionUsed) {}

    /**
     * Largest part of a topic's retention, by time or size, that a group's unread records have
     * used.
     */
    public record RetentionUsed(String groupId, double ratio) {}

    /** Offsets that were deleted before a group read them. Its lag does not count these. */
    public record Expired(String groupId, long records) {}

    /** Lag of a group in a partition. */
    public record Lag(String groupId, String topic, int partition, long records) {}

    GroupMetricsSource(
            GroupCoordinators coordinators,
            GroupLagCalculator groupLag,
            GroupRetentionRisk retention,
            GroupCounts counts,
            GroupMemory memory,
            Executor workers) {
        this.workers = workers;
        this.coordinators = coordinators;
        this.groupLag = groupLag;
        this.retention = retention;
        this.counts = counts;
        this.memory = memory;
    }

    /** Returns the present use of memory. */
    public List<GroupMemory.Part> memory() {
        return memory.parts();
    }

    /** Returns how near the memory is to refusals. */
    public GroupMemory.Use use() {
        return memory.use();
    }

    /** Returns how many positions were committed since the start. */
    public long commits() {
        return counts.commits().sum();
    }

    /** Returns how many times the partitions of a group were moved since the start. */
    public long rebalances() {
        return counts.rebalances().sum();
    }

    /**
     * Returns the figures at the time of the last call, and begins to collect newer ones. So they
     * cost nothing if no one reads them.
     */
    public Snapshot latest() {
        if (refreshing.compareAndSet(false, true)) {
            var _ =
                    coordinators
                            .states()
                            .thenComposeAsync(this::collect, workers)
                            .whenComplete((newer, thrown) -> {
                                if (thrown == null) {
                                    latest = newer;
                                }
                                refreshing.set(false);
                            });
        }
        return latest;
    }

    /** Asks about each partition once, and then looks at every position of every group. */
    private CompletableFuture<Snapshot> collect(List<CoordinatorState> states) {
        List<PartitionId> partitions = PositionSurvey.partitionsOf(states);
        return groupLag.logStarts(partitions)
                .thenCombineAsync(
                        groupLag.ends(partitions),
                        (starts, ends) -> {
                            PositionSurvey survey =
                                    new PositionSurvey(
                                            starts, ends, groupLag::isDoubted, LISTED, MEASURED);
                            states.forEach(survey::add);
                            return survey;
                        },
                        workers)
                .thenCompose(survey ->
                        lags(survey.lagging())
                                .thenCombine(
                                        retentionUsed(survey.nearRetention()),
                                        (lags, used) ->
                                                new Snapshot(
                                                        survey.groups(),
                                                        survey.members(),
                                                        lags,
                                                        survey.positions() - lags.size(),
                                                        survey.expired(),
                                                        used)));
    }

    private CompletableFuture<List<RetentionUsed>> retentionUsed(List<Committed> all) {
        return retention
                .used(
                        all.stream()
                                .map(each ->
                                        new GroupRetentionRisk.Position(
                                                each.groupId(),
                                                each.partition(),
                                                each.position().offset()))
                                .toList())
                .thenApply(byGroup ->
                        byGroup.entrySet().stream()
                                .map(group -> new RetentionUsed(group.getKey(), group.getValue()))
                                .sorted(Comparator.comparingDouble(RetentionUsed::ratio).reversed())
                                .limit(LISTED)
                                .toList());
    }

    /** Measures exactly, for which leaders read their disks. */
    private CompletableFuture<List<Lag>> lags(List<Committed> committed) {
        return groupLag.measure(committed.stream().map(Committed::asked).toList())
                .thenApply(backlogs ->
                        committed.stream()
                                .filter(each -> backlogs.containsKey(each.asked()))
                                .map(each ->
                                        new Lag(
                                                each.groupId(),
                                                each.topic(),
                                                each.partition().partition(),
                                                backlogs.get(each.asked()).records()))
                                .sorted(LARGEST_FIRST)
                                .limit(LISTED)
                                .toList());
    }
}
