// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.ReplicaDescription;
import java.util.List;

/** Finds the replicas of a partition that should be in sync, but are not. */
public final class LaggingReplicas {
    private LaggingReplicas() {}

    /** Returns the brokers outside the ISR, except those that a reassignment adds. */
    public static List<Integer> of(PartitionDescription partition) {
        return partition.replicas().stream()
                .map(ReplicaDescription::brokerId)
                .filter(id ->
                        !partition.isr().contains(id) && !partition.addingBrokerIds().contains(id))
                .toList();
    }
}
