// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.taffrail.api.v1.PartitionDescription;
import io.taffrail.api.v1.ReplicaDescription;
import io.taffrail.api.v1.ReplicaState;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;

/** Translator of partitions to what clients see of them. */
public final class PartitionDescriptions {
    private PartitionDescriptions() {}

    /**
     * Returns the description of a partition, without offsets and progress.
     *
     * @param image source of which brokers and directories are online
     */
    public static PartitionDescription of(PartitionEntry partition, MetadataImage image) {
        PartitionDescription.Builder description =
                PartitionDescription.newBuilder()
                        .setPartition(partition.partition())
                        .setLeaderEpoch(partition.leaderEpoch())
                        .setPartitionEpoch(partition.partitionEpoch())
                        .addAllIsr(partition.isr())
                        .addAllElr(partition.elr())
                        .setEffectiveMinIsr(partition.effectiveMinIsr())
                        .setRecovering(partition.recovering())
                        .addAllAddingBrokerIds(partition.adding())
                        .addAllRemovingBrokerIds(partition.removing());
        partition.leader().ifPresent(description::setLeaderId);
        partition.lastKnown().stream()
                .findFirst()
                .ifPresent(replica -> description.setLastKnownLeaderId(replica.brokerId()));
        for (ReplicaEntry replica : partition.replicas()) {
            description.addReplicas(
                    ReplicaDescription.newBuilder()
                            .setBrokerId(replica.brokerId())
                            .setDirectoryId(replica.directoryId().toString())
                            .setState(state(replica, partition, image)));
        }
        return description.build();
    }

    /**
     * Returns the state of a replica. A fault of the replica takes precedence over an offline
     * broker, because it is more specific.
     */
    private static ReplicaState state(
            ReplicaEntry replica, PartitionEntry partition, MetadataImage image) {
        if (partition.isLedBy(replica.brokerId()) && partition.isContradicted()) {
            return ReplicaState
                    .REPLICA_STATE_SUSPECT; // the leader lacks records that another replica has
        }
        return switch (replica.fault()) {
            case SUSPECT -> ReplicaState.REPLICA_STATE_SUSPECT;
            case CORRUPT -> ReplicaState.REPLICA_STATE_CORRUPT;
            case LOST -> ReplicaState.REPLICA_STATE_LOST;
            case NONE, CONTRADICTS ->
                    image.broker(replica.brokerId())
                                    .filter(broker -> serves(broker, replica))
                                    .isPresent()
                            ? ReplicaState.REPLICA_STATE_ONLINE
                            : ReplicaState.REPLICA_STATE_OFFLINE;
        };
    }

    private static boolean serves(BrokerEntry broker, ReplicaEntry replica) {
        return !broker.fenced()
                && broker.directories().stream()
                        .anyMatch(directory ->
                                directory.id().equals(replica.directoryId())
                                        && !directory.offline());
    }
}
