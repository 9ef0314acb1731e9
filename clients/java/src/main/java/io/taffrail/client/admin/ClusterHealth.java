// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Health of a cluster in numbers.
 *
 * @param topicCount number of topics, including Taffrail's internal ones
 * @param leaderlessPartitionCount partitions without a leader
 * @param underMinIsrPartitionCount partitions whose ISR is smaller than the effective min ISR, so
 *     that writes with acks=all fail
 * @param underReplicatedPartitionCount partitions with a replica outside the ISR, except replicas
 *     that a reassignment adds
 * @param reassigningPartitionCount partitions that are being moved
 * @param faultyReplicaCount replicas reported as suspect, corrupt or lost
 * @param contradictedPartitionCount partitions whose leader lacks committed records that another
 *     replica has
 */
public record ClusterHealth(
        int topicCount,
        int partitionCount,
        int leaderlessPartitionCount,
        int underMinIsrPartitionCount,
        int underReplicatedPartitionCount,
        int reassigningPartitionCount,
        int faultyReplicaCount,
        int contradictedPartitionCount) {}
