// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import static io.taffrail.client.control.ProtoFields.optionalLong;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.ReassignmentStatus;

/**
 * Translates references to partitions, and the status of their reassignments, between protobuf
 * messages and the client's public types.
 */
final class PartitionRefTranslator {
    private PartitionRefTranslator() {}

    static io.taffrail.api.v1.PartitionRef message(PartitionRef partition) {
        return io.taffrail.api.v1.PartitionRef.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    static PartitionRef partition(io.taffrail.api.v1.PartitionRef partition) {
        return PartitionRef.of(partition.getTopic(), partition.getPartition());
    }

    static ReassignmentStatus status(io.taffrail.api.v1.ReassignmentStatus status) {
        return new ReassignmentStatus(
                partition(status.getPartition()),
                status.getBrokerIdsList(),
                status.getAddingBrokerIdsList(),
                status.getRemovingBrokerIdsList(),
                optionalLong(
                        status.hasThrottleBytesPerSecond(), status.getThrottleBytesPerSecond()),
                optionalLong(status.hasCopiedBytes(), status.getCopiedBytes()),
                optionalLong(status.hasRemainingBytes(), status.getRemainingBytes()));
    }
}
