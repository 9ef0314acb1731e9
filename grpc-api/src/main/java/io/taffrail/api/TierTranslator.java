// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import io.taffrail.api.internal.v1.TierDelta;
import io.taffrail.api.internal.v1.TierEnd;
import io.taffrail.api.internal.v1.TierObjectName;
import io.taffrail.api.internal.v1.TierPartitionState;
import io.taffrail.api.internal.v1.TierPlace;
import io.taffrail.api.internal.v1.TierPointer;
import io.taffrail.api.internal.v1.TierPredecessor;
import io.taffrail.api.internal.v1.TierStateChange;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicId;
import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.util.Optional;
import java.util.UUID;

/**
 * Converts the state of tiered storage, such as what a partition has uploaded to the object store,
 * between the model and protobuf. The metadata, the controllers' commands and the manifests use
 * these messages. Methods that read throw an {@code IllegalArgumentException} if an id does not
 * have 16 bytes.
 */
public final class TierTranslator {
    private TierTranslator() {}

    public static ByteString toProto(UUID id) {
        return TopicIdTranslator.toProto(
                new TopicId(id.getMostSignificantBits(), id.getLeastSignificantBits()));
    }

    public static UUID toUuid(ByteString bytes) {
        TopicId id = TopicIdTranslator.toModel(bytes);
        return new UUID(id.mostSignificantBits(), id.leastSignificantBits());
    }

    public static ByteString toProto(TierId id) {
        return toProto(id.value());
    }

    public static TierId toTierId(ByteString bytes) {
        return new TierId(toUuid(bytes));
    }

    public static TierObjectName toProto(ObjectName name) {
        return TierObjectName.newBuilder()
                .setTierId(toProto(name.tierId()))
                .setLeaderEpoch(name.leaderEpoch())
                .setCounter(name.counter())
                .build();
    }

    public static ObjectName toModel(TierObjectName proto) {
        return new ObjectName(
                toTierId(proto.getTierId()), proto.getLeaderEpoch(), proto.getCounter());
    }

    public static TierPlace toProto(TopicTier tier) {
        TierPlace.Builder proto =
                TierPlace.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(tier.topicId()))
                        .setTierId(toProto(tier.tierId()));
        for (FormerTier former : tier.former()) {
            proto.addFormerBuilder()
                    .setTierId(toProto(former.tierId()))
                    .setPartitionCount(former.partitions())
                    .setTakenOver(former.takenOver());
        }
        tier.restoredAs().ifPresent(id -> proto.setRestoredAs(toProto(id)));
        return proto.build();
    }

    public static TopicTier toModel(TierPlace proto) {
        return new TopicTier(
                TopicIdTranslator.toModel(proto.getTopicId()),
                toTierId(proto.getTierId()),
                proto.getFormerList().stream().map(TierTranslator::toModel).toList(),
                proto.getRestoredAs().isEmpty()
                        ? Optional.empty()
                        : Optional.of(toTierId(proto.getRestoredAs())));
    }

    private static FormerTier toModel(TierPredecessor proto) {
        return new FormerTier(
                toTierId(proto.getTierId()), proto.getPartitionCount(), proto.getTakenOver());
    }

    public static TierPointer toProto(ManifestPointer uploaded) {
        return TierPointer.newBuilder()
                .setManifest(toProto(uploaded.manifest()))
                .setCrc32C(uploaded.crc32c())
                .setEnd(
                        TierEnd.newBuilder()
                                .setOffset(uploaded.endOffset())
                                .setLastEpoch(uploaded.lastEpoch())
                                .setProofOffset(uploaded.proof().offset())
                                .setProofEpoch(uploaded.proof().leaderEpoch()))
                .setBytes(uploaded.bytes())
                .build();
    }

    public static ManifestPointer toModel(TierPointer proto) {
        TierEnd end = proto.getEnd();
        return new ManifestPointer(
                toModel(proto.getManifest()),
                proto.getCrc32C(),
                end.getOffset(),
                end.getLastEpoch(),
                new OffsetAndEpoch(end.getProofOffset(), end.getProofEpoch()),
                proto.getBytes());
    }

    public static TierPartitionState toProto(TopicId topicId, int partition, TierState state) {
        TierPartitionState.Builder proto =
                TierPartitionState.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(topicId))
                        .setPartition(partition)
                        .setLogStartOffset(state.logStartOffset())
                        .setLocalStartOffset(state.localStartOffset())
                        .setOutdated(state.outdated());
        state.uploaded().ifPresent(uploaded -> proto.setUploaded(toProto(uploaded)));
        return proto.build();
    }

    public static TierState toModel(TierPartitionState proto) {
        return new TierState(
                proto.getLogStartOffset(),
                proto.getLocalStartOffset(),
                proto.hasUploaded() ? Optional.of(toModel(proto.getUploaded())) : Optional.empty(),
                proto.getOutdated());
    }

    public static TierStateChange toProto(TierCommit commit) {
        TierState wanted =
                new TierState(
                        commit.logStartOffset(),
                        commit.localStartOffset(),
                        commit.uploaded(),
                        false);
        TierStateChange.Builder proto =
                TierStateChange.newBuilder()
                        .setWanted(toProto(commit.topicId(), commit.partition(), wanted))
                        .setTierId(toProto(commit.tierId()))
                        .setLeaderEpoch(commit.leaderEpoch());
        commit.previous().ifPresent(name -> proto.setPrevious(toProto(name)));
        return proto.build();
    }

    public static TierCommit toModel(TierStateChange proto) {
        TierState wanted = toModel(proto.getWanted());
        return new TierCommit(
                TopicIdTranslator.toModel(proto.getWanted().getTopicId()),
                proto.getWanted().getPartition(),
                toTierId(proto.getTierId()),
                proto.getLeaderEpoch(),
                wanted.logStartOffset(),
                wanted.localStartOffset(),
                proto.hasPrevious() ? Optional.of(toModel(proto.getPrevious())) : Optional.empty(),
                wanted.uploaded());
    }

    static TierDelta toProto(TierChange change) {
        TierDelta.Builder proto = TierDelta.newBuilder();
        if (change instanceof TierChange.StoreAdopted adopted) {
            proto.setStoreId(toProto(adopted.storeId()));
        } else if (change instanceof TierChange.TopicPlaced placed) {
            proto.setPlaced(toProto(placed.tier()));
        } else if (change instanceof TierChange.TopicRemoved removed) {
            proto.setRemovedTopicId(TopicIdTranslator.toProto(removed.topicId()));
        } else if (change instanceof TierChange.StateChanged changed) {
            proto.setState(toProto(changed.topicId(), changed.partition(), changed.state()));
        } else if (change instanceof TierChange.Retired retired) {
            proto.getRetiredBuilder()
                    .setTierId(toProto(retired.tierId()))
                    .setTimeMs(retired.timeMs());
        } else if (change instanceof TierChange.DeletionBegun begun) {
            proto.setDeletingTierId(toProto(begun.tierId()));
        } else if (change instanceof TierChange.Forgotten forgotten) {
            proto.setForgottenTierId(toProto(forgotten.tierId()));
        } else if (change instanceof TierChange.BackupChanged changed) {
            proto.setBackup(BackupTranslator.toProto(changed.change()));
        }
        return proto.build();
    }

    /** Reads a change. Empty if this version does not know its kind. */
    static Optional<TierChange> toModel(TierDelta proto) {
        return Optional.ofNullable(
                switch (proto.getChangeCase()) {
                    case STORE_ID -> new TierChange.StoreAdopted(toUuid(proto.getStoreId()));
                    case PLACED -> new TierChange.TopicPlaced(toModel(proto.getPlaced()));
                    case REMOVED_TOPIC_ID ->
                            new TierChange.TopicRemoved(
                                    TopicIdTranslator.toModel(proto.getRemovedTopicId()));
                    case STATE ->
                            new TierChange.StateChanged(
                                    TopicIdTranslator.toModel(proto.getState().getTopicId()),
                                    proto.getState().getPartition(),
                                    toModel(proto.getState()));
                    case RETIRED ->
                            new TierChange.Retired(
                                    toTierId(proto.getRetired().getTierId()),
                                    proto.getRetired().getTimeMs());
                    case DELETING_TIER_ID ->
                            new TierChange.DeletionBegun(toTierId(proto.getDeletingTierId()));
                    case FORGOTTEN_TIER_ID ->
                            new TierChange.Forgotten(toTierId(proto.getForgottenTierId()));
                    case BACKUP ->
                            BackupTranslator.toModel(proto.getBackup())
                                    .map(TierChange.BackupChanged::new)
                                    .orElse(null);
                    case CHANGE_NOT_SET -> null;
                });
    }
}
