// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.ConsumerStats;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.fetch.StreamingConsumer;
import java.util.List;
import java.util.Optional;

/**
 * Builds a group consumer's {@code ConsumerStats}, such as its last failure and the lag of each
 * partition. Called under the consumer's monitor.
 */
final class MemberStatistics {
    private final GroupMembership membership;
    private final MemberPositions positions;
    private final StreamingConsumer reader;
    private final ReaderAssignment assignment;
    private final HighWatermarkPoller ends;

    MemberStatistics(
            GroupMembership membership,
            MemberPositions positions,
            StreamingConsumer reader,
            ReaderAssignment assignment,
            HighWatermarkPoller ends) {
        this.membership = membership;
        this.positions = positions;
        this.reader = reader;
        this.assignment = assignment;
        this.ends = ends;
    }

    /**
     * Returns the present statistics.
     *
     * @param isMember whether the consumer is open and may process its partitions
     */
    ConsumerStats of(
            boolean isMember, Optional<TaffrailException> lastFailure, long processedCount) {
        List<ConsumerStats.Partition> partitions =
                isMember ? positions.progress().stream().map(this::statsOf).toList() : List.of();
        boolean lacksTopic = partitions.isEmpty() && membership.missingTopic().isPresent();
        boolean knowsLag =
                isMember && !lacksTopic && partitions.stream().allMatch(each -> each.lag() != null);
        return new ConsumerStats(
                isMember && membership.lastFailure().or(reader::lastFailure).isEmpty(),
                lastFailure.map(Throwable::getMessage).orElse(null),
                processedCount,
                0,
                0,
                0,
                0,
                positions.lostCount(),
                knowsLag ? partitions.stream().mapToLong(ConsumerStats.Partition::lag).sum() : null,
                partitions);
    }

    private ConsumerStats.Partition statsOf(MemberPositions.Progress progress) {
        PartitionRef partition = MemberAssignmentState.ref(progress.processed());
        return ends.stats(partition, progress, assignment.fetchedEnd(partition));
    }

    /** Stops the requests for high watermarks. Any thread may call it. */
    void close() {
        ends.close();
    }
}
