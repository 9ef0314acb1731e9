// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import com.google.common.collect.Maps;
import io.taffrail.client.Admin;
import io.taffrail.client.ConsumerStats;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.ListedOffset;
import io.taffrail.client.admin.OffsetSpec;
import io.taffrail.client.connection.ClusterConnection;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Asks in the background for the high watermarks of a group consumer's partitions, to compute its
 * lag. A partition that is paused or stuck gets no fetch responses, so its lag would otherwise stop
 * growing. Thread-safe.
 */
final class HighWatermarkPoller {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final ClusterConnection connection;
    private final Admin admin;
    private final Supplier<Set<PartitionRef>> partitions;
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile Map<PartitionRef, ListedOffset> listed = Map.of();
    private volatile boolean closed;

    HighWatermarkPoller(
            ClusterConnection connection, Admin admin, Supplier<Set<PartitionRef>> partitions) {
        this.connection = connection;
        this.admin = admin;
        this.partitions = partitions;
    }

    /** Returns the statistics of a partition, given the high watermark of its last response. */
    ConsumerStats.Partition stats(
            PartitionRef partition, MemberPositions.Progress progress, OptionalLong fetchedEnd) {
        if (started.compareAndSet(false, true)) {
            connection.later(Duration.ZERO, this::refresh);
        }
        ListedOffset asked = listed.get(partition);
        long end = Math.max(fetchedEnd.orElse(-1), asked == null ? -1 : asked.offset().orElse(-1));
        long position = progress.processed().position().offset();
        return new ConsumerStats.Partition(
                partition.topic(),
                partition.partition(),
                position,
                progress.committedOffset(),
                end < 0 ? null : end,
                end < 0 ? null : Math.max(0, end - position));
    }

    private void refresh() {
        if (closed) {
            return;
        }
        Map<PartitionRef, OffsetSpec> specs =
                Maps.toMap(partitions.get(), any -> OffsetSpec.latest());
        if (specs.isEmpty()) {
            onAnswer(Map.of(), null);
        } else {
            var _ = admin.listOffsets(specs).whenComplete(this::onAnswer);
        }
    }

    private void onAnswer(Map<PartitionRef, ListedOffset> answer, Throwable failure) {
        if (failure == null) {
            listed = answer;
        }
        connection.later(INTERVAL, this::refresh);
    }

    void close() {
        closed = true;
    }
}
