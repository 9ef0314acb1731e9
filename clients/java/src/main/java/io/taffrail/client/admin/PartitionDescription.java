// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * State of a partition in the cluster's metadata.
 *
 * @param leaderId broker id of the leader; empty if there is no leader at present
 * @param leaderEpoch number of the partition's leadership; it also rises when the partition loses
 *     its leader
 * @param partitionEpoch version of this state
 * @param replicas replicas in assignment order; the first one is the preferred leader
 * @param isr broker ids of the in-sync replicas
 * @param elr broker ids of replicas outside the ISR that hold every committed record (KIP-966)
 * @param lastKnownLeaderId last leader before both ISR and ELR became empty; otherwise empty
 * @param effectiveMinIsr size of the ISR that writes with acks=all need
 * @param recovering whether the leader was elected although committed records may be lost
 * @param addingBrokerIds brokers whose replicas a reassignment adds
 * @param removingBrokerIds brokers whose replicas a reassignment removes
 * @param offsets offsets as the leader reported them; empty if they were not requested or the
 *     leader did not answer
 * @param tier uploads as the leader reported them; empty if {@code offsets} is, or if the topic is
 *     not tiered
 */
public record PartitionDescription(
        int partition,
        OptionalInt leaderId,
        int leaderEpoch,
        long partitionEpoch,
        List<ReplicaDescription> replicas,
        List<Integer> isr,
        List<Integer> elr,
        OptionalInt lastKnownLeaderId,
        int effectiveMinIsr,
        boolean recovering,
        List<Integer> addingBrokerIds,
        List<Integer> removingBrokerIds,
        Optional<PartitionOffsets> offsets,
        Optional<PartitionTier> tier) {
    public PartitionDescription {
        replicas = List.copyOf(replicas);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        addingBrokerIds = List.copyOf(addingBrokerIds);
        removingBrokerIds = List.copyOf(removingBrokerIds);
    }

    /**
     * Returns the number of replicas that the partition has when its reassignment, if any, has
     * ended.
     */
    public int targetReplicaCount() {
        return replicas.size() - removingBrokerIds.size();
    }

    /**
     * Returns the size of the leader's log on its disk, or empty if the leader has not reported it.
     */
    public OptionalLong sizeBytes() {
        return replicas.stream()
                .flatMap(replica -> replica.progress().stream())
                .flatMapToLong(progress -> progress.sizeBytes().stream())
                .max();
    }
}
