// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.util.List;

/**
 * Consequences of declaring a broker's disk lost.
 *
 * @param broker present state of the broker
 * @param replicaCount number of replicas that the broker has to copy from others again
 * @param leaderlessPartitions up to 1,000 partitions without a leader, because their last complete
 *     replica was on the lost disk
 */
public record LostDisk(
        BrokerSummary broker, int replicaCount, List<PartitionRef> leaderlessPartitions) {
    public LostDisk {
        leaderlessPartitions = List.copyOf(leaderlessPartitions);
    }
}
