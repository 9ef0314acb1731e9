// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.DowntimeTranslator;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.api.internal.v1.TierRestore;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.TierRequest;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Translates the controllers' commands about tiered storage to and from their protobuf messages.
 */
public final class TierCommandTranslator {
    private TierCommandTranslator() {}

    /**
     * Reads a command.
     *
     * @throws IllegalArgumentException if it is malformed, or this version does not know its kind
     */
    public static MetadataCommand toModel(TierCommand proto) {
        return new MetadataCommand.ChangeTiers(
                switch (proto.getCommandCase()) {
                    case ADOPT_STORE_ID ->
                            new TierRequest.AdoptStore(
                                    TierTranslator.toUuid(proto.getAdoptStoreId()));
                    case COMMITS ->
                            new TierRequest.Commit(
                                    proto.getCommits().getChangesList().stream()
                                            .map(TierTranslator::toModel)
                                            .toList());
                    case FORGET_TIER_ID ->
                            new TierRequest.Forget(
                                    TierTranslator.toTierId(proto.getForgetTierId()));
                    case BEGIN_DELETION ->
                            new TierRequest.BeginDeletion(
                                    TierTranslator.toTierId(proto.getBeginDeletion().getTierId()),
                                    proto.getBeginDeletion().getTimeMs());
                    case BACKUP ->
                            new TierRequest.Backup(
                                    BackupCommandTranslator.toModel(proto.getBackup()));
                    case RESTORE_POINT ->
                            new TierRequest.Backup(
                                    BackupCommandTranslator.toModel(proto.getRestorePoint()));
                    case RESTORE -> toModel(proto.getRestore());
                    case TAKE_OVER_TOPIC_ID ->
                            new TierRequest.TakeOver(
                                    TopicIdTranslator.toModel(proto.getTakeOverTopicId()));
                    case COMMAND_NOT_SET ->
                            throw new IllegalArgumentException(
                                    "this version does not know the command about tiers");
                });
    }

    private static TierRequest toModel(TierRestore proto) {
        return new TierRequest.Restore(
                proto.getTopic(),
                TierTranslator.toModel(proto.getPlace()),
                new TreeMap<>(proto.getConfigsMap()),
                proto.getReplicationFactor(),
                proto.getWantedReplicas(),
                proto.hasRestoreDowntime()
                        ? Optional.of(DowntimeTranslator.toModel(proto.getRestoreDowntime()))
                        : Optional.empty(),
                proto.getPartitionsList().stream().map(TierTranslator::toModel).toList());
    }

    static TierCommand toProto(TierRequest request) {
        if (request instanceof TierRequest.Backup backup) {
            return BackupCommandTranslator.toProto(backup.request());
        }
        TierCommand.Builder proto = TierCommand.newBuilder();
        if (request instanceof TierRequest.AdoptStore adoption) {
            proto.setAdoptStoreId(TierTranslator.toProto(adoption.storeId()));
        } else if (request instanceof TierRequest.Commit commits) {
            proto.getCommitsBuilder()
                    .addAllChanges(
                            commits.commits().stream().map(TierTranslator::toProto).toList());
        } else if (request instanceof TierRequest.Forget forget) {
            proto.setForgetTierId(TierTranslator.toProto(forget.tierId()));
        } else if (request instanceof TierRequest.BeginDeletion begin) {
            proto.getBeginDeletionBuilder()
                    .setTierId(TierTranslator.toProto(begin.tierId()))
                    .setTimeMs(begin.retiredMs());
        } else if (request instanceof TierRequest.Restore restore) {
            proto.setRestore(toProto(restore));
        } else if (request instanceof TierRequest.TakeOver takeOver) {
            proto.setTakeOverTopicId(TopicIdTranslator.toProto(takeOver.topicId()));
        }
        return proto.build();
    }

    private static TierRestore toProto(TierRequest.Restore restore) {
        TierRestore.Builder proto =
                TierRestore.newBuilder()
                        .setTopic(restore.name())
                        .setPlace(TierTranslator.toProto(restore.tier()))
                        .putAllConfigs(restore.configs())
                        .setReplicationFactor(restore.replicationFactor())
                        .setWantedReplicas(restore.wantedReplicas());
        restore.downtime().map(DowntimeTranslator::toProto).ifPresent(proto::setRestoreDowntime);
        for (int i = 0; i < restore.partitions().size(); i++) {
            proto.addPartitions(
                    TierTranslator.toProto(
                            restore.tier().topicId(), i, restore.partitions().get(i)));
        }
        return proto.build();
    }
}
