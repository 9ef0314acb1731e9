// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Progress of the decommissioning of a broker.
 *
 * @param broker present state of the broker
 * @param remainingReplicaCount number of replicas still assigned to the broker; at 0 it can be
 *     stopped
 * @param remainingBytes bytes not yet copied to other brokers; empty if unknown
 * @param stuckPartitions up to 1,000 partitions that cannot move at present, because no other
 *     broker can take them or a broker chosen for them is not alive
 * @param diskShortage brokers that lack the disk space for stuck partitions, as text for people;
 *     empty if none does
 */
public record DecommissionStatus(
        BrokerSummary broker,
        int remainingReplicaCount,
        OptionalLong remainingBytes,
        List<PartitionRef> stuckPartitions,
        Optional<String> diskShortage) {
    public DecommissionStatus {
        stuckPartitions = List.copyOf(stuckPartitions);
    }
}
