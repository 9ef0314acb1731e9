// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionOffsets;
import io.taffrail.client.admin.PartitionTier;
import io.taffrail.client.admin.ReplicaProgress;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Partition in the table of a topic. Its figures are empty if the leader has not answered. */
public record PartitionRow(PartitionDescription partition) {
    public OptionalLong start() {
        return partition.offsets().stream().mapToLong(PartitionOffsets::logStartOffset).findAny();
    }

    public OptionalLong end() {
        return partition
                .offsets()
                .map(PartitionOffsets::highWatermark)
                .orElse(OptionalLong.empty());
    }

    /** Returns the number of records that the slowest connected follower lacks. */
    public OptionalLong lag() {
        return progress().mapToLong(ReplicaProgress::lagRecords).max();
    }

    public OptionalLong size() {
        return partition.sizeBytes();
    }

    public OptionalLong localStart() {
        return partition.tier().stream().mapToLong(PartitionTier::localStartOffset).findAny();
    }

    private Stream<ReplicaProgress> progress() {
        return partition.replicas().stream().flatMap(replica -> replica.progress().stream());
    }
}
