// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.BackupTranslator;
import io.taffrail.api.DowntimeTranslator;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupLeaderships;
import io.taffrail.api.internal.v1.PointPartition;
import io.taffrail.api.internal.v1.PointRestore;
import io.taffrail.api.internal.v1.PointRestoreMode;
import io.taffrail.api.internal.v1.PointTopic;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.controller.decide.BackupRequest;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Translates the controllers' requests about backups (recovery points) to and from their protobuf
 * messages. Methods that read throw an {@link IllegalArgumentException} if a message is malformed.
 */
final class BackupCommandTranslator {
    private BackupCommandTranslator() {}

    static BackupRequest toModel(BackupCommand proto) {
        return switch (proto.getCommandCase()) {
            case BEGIN -> new BackupRequest.Begin();
            case COMMIT ->
                    new BackupRequest.Commit(
                            BackupTranslator.toModel(proto.getCommit()),
                            proto.hasTerms()
                                    ? Optional.of(BackupTranslator.toModel(proto.getTerms()))
                                    : Optional.empty());
            case THIN ->
                    new BackupRequest.Thin(
                            proto.getThin().getFromNumber(), proto.getThin().getKeptNumber());
            case EXPIRE_BELOW -> new BackupRequest.Expire(proto.getExpireBelow());
            case END_AFTER -> new BackupRequest.End(proto.getEndAfter());
            case RELEASE_ORIGIN -> new BackupRequest.ReleaseOrigin();
            case AWAIT_TOPIC ->
                    new BackupRequest.Await(TopicIdTranslator.toModel(proto.getAwaitTopic()));
            case FILLED ->
                    new BackupRequest.Filled(
                            proto.getFilled().getLeadershipsList().stream()
                                    .map(each ->
                                            new BackupRequest.Leadership(
                                                    TopicIdTranslator.toModel(each.getTopicId()),
                                                    each.getPartition(),
                                                    each.getLeaderEpoch()))
                                    .toList());
            case COMMAND_NOT_SET ->
                    throw new IllegalArgumentException(
                            "this version does not know the command about backups");
        };
    }

    static BackupRequest toModel(PointRestore proto) {
        BackupRequest.Mode mode =
                switch (proto.getMode()) {
                    case POINT_RESTORE_MODE_REHEARSAL -> BackupRequest.Mode.REHEARSAL;
                    case POINT_RESTORE_MODE_TAKE_OVER -> BackupRequest.Mode.TAKE_OVER;
                    case POINT_RESTORE_MODE_UNDELETE -> BackupRequest.Mode.UNDELETE;
                    case POINT_RESTORE_MODE_UNSPECIFIED, UNRECOGNIZED ->
                            throw new IllegalArgumentException(
                                    "this version does not know the kind of restore");
                };
        return new BackupRequest.Restore(
                BackupTranslator.toModel(proto.getPoint()),
                mode,
                TierTranslator.toUuid(proto.getStoreId()),
                proto.getNextProducerId(),
                proto.getTopicsList().stream().map(BackupCommandTranslator::toModel).toList(),
                proto.getLast());
    }

    private static BackupRequest.Topic toModel(PointTopic proto) {
        return new BackupRequest.Topic(
                new TopicEntry(
                        TopicIdTranslator.toModel(proto.getTopicId()),
                        proto.getName(),
                        new TreeMap<>(proto.getConfigsMap()),
                        PartitionerType.MURMUR2,
                        proto.getReplicationFactor(),
                        proto.getWantedReplicas(),
                        new TreeMap<>(proto.getStoredDefaultsMap()),
                        proto.hasRestoreDowntime()
                                ? Optional.of(
                                        DowntimeTranslator.toModel(proto.getRestoreDowntime()))
                                : Optional.empty()),
                proto.hasPlace()
                        ? Optional.of(TierTranslator.toModel(proto.getPlace()))
                        : Optional.empty(),
                proto.getPartitionsList().stream().map(BackupCommandTranslator::toModel).toList(),
                Optional.of(proto.getCopyOf()).filter(name -> !name.isEmpty()),
                proto.getAwaited());
    }

    private static BackupRequest.Partition toModel(PointPartition proto) {
        return new BackupRequest.Partition(
                proto.getLeaderEpoch(),
                proto.getStartOffset(),
                proto.getEndOffset(),
                proto.getTierStartOffset(),
                proto.hasUploaded()
                        ? Optional.of(TierTranslator.toModel(proto.getUploaded()))
                        : Optional.empty());
    }

    static TierCommand toProto(BackupRequest request) {
        if (request instanceof BackupRequest.Restore restore) {
            return TierCommand.newBuilder().setRestorePoint(toProto(restore)).build();
        }
        BackupCommand.Builder proto = BackupCommand.newBuilder();
        if (request instanceof BackupRequest.Begin) {
            proto.setBegin(true);
        } else if (request instanceof BackupRequest.Commit commit) {
            proto.setCommit(BackupTranslator.toProto(commit.point()));
            commit.terms().ifPresent(terms -> proto.setTerms(BackupTranslator.toProto(terms)));
        } else if (request instanceof BackupRequest.Thin thin) {
            proto.getThinBuilder()
                    .setFromNumber(thin.fromNumber())
                    .setKeptNumber(thin.keptNumber());
        } else if (request instanceof BackupRequest.Expire expire) {
            proto.setExpireBelow(expire.belowNumber());
        } else if (request instanceof BackupRequest.End end) {
            proto.setEndAfter(end.attempt());
        } else if (request instanceof BackupRequest.ReleaseOrigin) {
            proto.setReleaseOrigin(true);
        } else if (request instanceof BackupRequest.Await await) {
            proto.setAwaitTopic(TopicIdTranslator.toProto(await.topicId()));
        } else if (request instanceof BackupRequest.Filled filled) {
            BackupLeaderships.Builder all = proto.getFilledBuilder();
            filled.leaderships()
                    .forEach(each ->
                            all.addLeadershipsBuilder()
                                    .setTopicId(TopicIdTranslator.toProto(each.topicId()))
                                    .setPartition(each.partition())
                                    .setLeaderEpoch(each.leaderEpoch()));
        }
        return TierCommand.newBuilder().setBackup(proto).build();
    }

    private static PointRestore toProto(BackupRequest.Restore restore) {
        return PointRestore.newBuilder()
                .setPoint(BackupTranslator.toProto(restore.point()))
                .setMode(PointRestoreMode.valueOf("POINT_RESTORE_MODE_" + restore.mode().name()))
                .setStoreId(TierTranslator.toProto(restore.storeId()))
                .setNextProducerId(restore.nextProducerId())
                .addAllTopics(
                        restore.topics().stream().map(BackupCommandTranslator::toProto).toList())
                .setLast(restore.isLast())
                .build();
    }

    private static PointTopic toProto(BackupRequest.Topic topic) {
        TopicEntry entry = topic.entry();
        PointTopic.Builder proto =
                PointTopic.newBuilder()
                        .setName(entry.name())
                        .setWantedReplicas(entry.wantedReplicas())
                        .setTopicId(TopicIdTranslator.toProto(entry.topicId()))
                        .setCopyOf(topic.copyOf().orElse(""))
                        .setAwaited(topic.isAwaited())
                        .putAllConfigs(entry.configs())
                        .putAllStoredDefaults(entry.storedDefaults())
                        .setReplicationFactor(entry.replicationFactor());
        entry.restoreDowntime()
                .map(DowntimeTranslator::toProto)
                .ifPresent(proto::setRestoreDowntime);
        topic.tier().map(TierTranslator::toProto).ifPresent(proto::setPlace);
        for (BackupRequest.Partition each : topic.partitions()) {
            PointPartition.Builder partition =
                    proto.addPartitionsBuilder()
                            .setLeaderEpoch(each.leaderEpoch())
                            .setStartOffset(each.startOffset())
                            .setEndOffset(each.endOffset())
                            .setTierStartOffset(each.tierStartOffset());
            each.uploaded().map(TierTranslator::toProto).ifPresent(partition::setUploaded);
        }
        return proto.build();
    }
}
