// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.util.List;
import java.util.OptionalLong;

/**
 * Progress of a move of replicas.
 *
 * @param brokerIds present replicas, including the added ones
 * @param removingBrokerIds replicas that are removed when the move ends
 * @param throttleBytesPerSecond maximum rate at which each broker receives data for all moves
 *     together; 0 means no limit; empty means each broker's own setting
 * @param copiedBytes bytes that the added replicas have; empty if the leader did not answer
 * @param remainingBytes bytes that the added replicas still lack. Grows while records are appended.
 *     Empty if the leader did not answer.
 */
public record ReassignmentStatus(
        PartitionRef partition,
        List<Integer> brokerIds,
        List<Integer> addingBrokerIds,
        List<Integer> removingBrokerIds,
        OptionalLong throttleBytesPerSecond,
        OptionalLong copiedBytes,
        OptionalLong remainingBytes) {
    public ReassignmentStatus {
        brokerIds = List.copyOf(brokerIds);
        addingBrokerIds = List.copyOf(addingBrokerIds);
        removingBrokerIds = List.copyOf(removingBrokerIds);
    }
}
