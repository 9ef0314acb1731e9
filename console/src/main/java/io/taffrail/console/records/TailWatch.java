// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.ListedOffset;
import io.taffrail.client.admin.OffsetSpec;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.console.live.CachedAdminQuery;
import io.taffrail.console.live.ConsoleClusterCache;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Checks a topic for what a live tail would otherwise miss without notice: new partitions, and
 * records that wait behind an open transaction. All tails of a console session use the same cached
 * description of their topic. It never blocks. For one thread.
 */
final class TailWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private record Look(TopicDescription topic, Map<PartitionRef, ListedOffset> stable) {}

    private final Admin admin;
    private final ConsoleClusterCache monitor;
    private final TopicDescription first;
    private final RecordQuery query;
    private CompletableFuture<Optional<Look>> look =
            CompletableFuture.completedFuture(Optional.empty());
    private Instant describedAt = Instant.EPOCH; // time of the description in the last look
    private long dueNanos = System.nanoTime();
    private Map<PartitionRef, Long> openBefore = Map.of();
    private List<PartitionOffsetRange> held = List.of();

    /** Creates a watch for a tail that has started with the description {@code first}. */
    TailWatch(Admin admin, ConsoleClusterCache monitor, TopicDescription first, RecordQuery query) {
        this.admin = admin;
        this.monitor = monitor;
        this.first = first;
        this.query = query;
    }

    /** Returns a new description of the topic from time to time. */
    Optional<TopicDescription> poll() {
        CachedAdminQuery<TopicDescription> shared = monitor.topic(query.topic());
        shared.refresh(INTERVAL);
        if (!look.isDone()) {
            return Optional.empty();
        }
        Optional<Look> found = look.join();
        found.ifPresent(this::findHeld);
        look = lookIfDue(shared.state());
        return found.map(Look::topic);
    }

    /** Ignores failures, because the tail's consumer reports an outage. */
    private CompletableFuture<Optional<Look>> lookIfDue(
            CachedAdminQuery.State<TopicDescription> shared) {
        Optional<TopicDescription> topic = shared.value().filter(this::continuesFirst);
        if (topic.isEmpty()
                || shared.time().equals(describedAt)
                || System.nanoTime() - dueNanos < 0) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        describedAt = shared.time();
        dueNanos = System.nanoTime() + INTERVAL.toNanos();
        return withStableOffsets(topic.get())
                .handle((answer, failure) -> Optional.ofNullable(answer));
    }

    /** Refuses a shared description of another topic of this name, or from before a partition. */
    private boolean continuesFirst(TopicDescription topic) {
        return topic.topicId().equals(first.topicId())
                && topic.partitionCount() >= first.partitionCount();
    }

    private CompletableFuture<Look> withStableOffsets(TopicDescription topic) {
        return admin.listOffsets(
                        query.select(topic).stream()
                                .collect(
                                        Collectors.toMap(this::refOf, each -> OffsetSpec.stable())))
                .thenApply(stable -> new Look(topic, stable));
    }

    private PartitionRef refOf(PartitionDescription partition) {
        return PartitionRef.of(query.topic(), partition.partition());
    }

    /**
     * Counts only transactions that were open at the previous look too, because most end at once.
     */
    private void findHeld(Look found) {
        List<PartitionOffsetRange> open = new ArrayList<>();
        for (PartitionDescription partition : query.select(found.topic())) {
            long end = partition.offsets().map(known -> known.highWatermark().orElse(0)).orElse(0L);
            long stable = found.stable().get(refOf(partition)).offset().orElse(end);
            if (stable < end) {
                open.add(new PartitionOffsetRange(refOf(partition), stable, end));
            }
        }
        held =
                open.stream()
                        .filter(range ->
                                openBefore.getOrDefault(range.partition(), -1L) == range.from())
                        .toList();
        openBefore =
                open.stream()
                        .collect(
                                Collectors.toMap(
                                        PartitionOffsetRange::partition,
                                        PartitionOffsetRange::from));
    }

    List<PartitionOffsetRange> held() {
        return held;
    }
}
