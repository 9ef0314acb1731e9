// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.internal.v1.PartitionState;
import io.taffrail.api.internal.v1.TopicState;
import io.taffrail.api.v1.Partitioner;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.TopicEntry;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Converts the entries of topics and partitions in the cluster's metadata between the model and
 * protobuf.
 */
final class TopicEntryTranslator {
    private TopicEntryTranslator() {}

    static TopicState toProto(TopicEntry topic) {
        TopicState.Builder proto =
                TopicState.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(topic.topicId()))
                        .setTopic(topic.name())
                        .putAllConfigs(topic.configs())
                        .setPartitioner(
                                switch (topic.partitioner()) {
                                    case MURMUR2 -> Partitioner.PARTITIONER_MURMUR2;
                                })
                        .setReplicationFactor(topic.replicationFactor())
                        .setWantedReplicas(topic.wantedReplicas())
                        .putAllStoredDefaults(topic.storedDefaults());
        topic.restoreDowntime()
                .map(DowntimeTranslator::toProto)
                .ifPresent(proto::setRestoreDowntime);
        return proto.build();
    }

    static TopicEntry toModel(TopicState proto) {
        return new TopicEntry(
                TopicIdTranslator.toModel(proto.getTopicId()),
                proto.getTopic(),
                new TreeMap<>(proto.getConfigsMap()),
                partitioner(proto.getPartitioner()),
                proto.getReplicationFactor(),
                proto.getWantedReplicas(),
                new TreeMap<>(proto.getStoredDefaultsMap()),
                proto.hasRestoreDowntime()
                        ? Optional.of(DowntimeTranslator.toModel(proto.getRestoreDowntime()))
                        : Optional.empty());
    }

    /**
     * Returns the partitioner. Refuses unknown ones, because they would send keys to other
     * partitions.
     */
    private static PartitionerType partitioner(Partitioner partitioner) {
        if (partitioner != Partitioner.PARTITIONER_MURMUR2) {
            throw new IllegalArgumentException(
                    "this version does not know the partitioner " + partitioner);
        }
        return PartitionerType.MURMUR2;
    }

    static PartitionState toProto(PartitionEntry partition) {
        PartitionState.Builder proto =
                PartitionState.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(partition.topicId()))
                        .setPartition(partition.partition())
                        .addAllReplicas(ReplicaTranslator.toProtos(partition.replicas()))
                        .setLeaderEpoch(partition.leaderEpoch())
                        .setPartitionEpoch(partition.partitionEpoch())
                        .addAllIsr(partition.isr())
                        .addAllElr(partition.elr())
                        .addAllLastKnown(ReplicaTranslator.toProtos(partition.lastKnown()))
                        .setEffectiveMinIsr(partition.effectiveMinIsr())
                        .setRecovering(partition.recovering())
                        .addAllAddingBrokerIds(partition.adding())
                        .addAllRemovingBrokerIds(partition.removing())
                        .setUncleanEpoch(partition.uncleanEpoch())
                        .setSalvageEpoch(partition.salvageEpoch());
        if (partition.loss().isPresent()) {
            proto.setLossCause(LossTranslator.toProto(partition.loss().get().cause()));
            partition.loss().get().fromOffset().ifPresent(proto::setLossFromOffset);
        }
        partition.leader().ifPresent(proto::setLeaderId);
        return proto.build();
    }

    /**
     * Reads a partition. Stored data: format 1 has no unclean epoch, and let a replica truncate
     * everything that a later leader lacked. That cannot be checked now. Therefore the newest epoch
     * in such metadata counts as unclean: entries of earlier epochs then block no replica, and
     * later entries are protected.
     */
    static PartitionEntry toModel(PartitionState proto) {
        return new PartitionEntry(
                TopicIdTranslator.toModel(proto.getTopicId()),
                proto.getPartition(),
                ReplicaTranslator.toModels(proto.getReplicasList()),
                proto.hasLeaderId() ? OptionalInt.of(proto.getLeaderId()) : OptionalInt.empty(),
                proto.getLeaderEpoch(),
                proto.getPartitionEpoch(),
                proto.getIsrList(),
                proto.getElrList(),
                ReplicaTranslator.toModels(proto.getLastKnownList()),
                proto.getEffectiveMinIsr(),
                proto.getRecovering(),
                proto.getAddingBrokerIdsList(),
                proto.getRemovingBrokerIdsList(),
                proto.hasUncleanEpoch() ? proto.getUncleanEpoch() : proto.getLeaderEpoch(),
                loss(proto),
                proto.getSalvageEpoch());
    }

    private static Optional<PossibleLoss> loss(PartitionState proto) {
        OptionalLong from =
                proto.hasLossFromOffset()
                        ? OptionalLong.of(proto.getLossFromOffset())
                        : OptionalLong.empty();
        return LossTranslator.toModel(proto.getLossCause())
                .map(cause -> new PossibleLoss(cause, from));
    }
}
