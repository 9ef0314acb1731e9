// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.Timestamp;
import io.taffrail.api.internal.v1.BackupAttempt;
import io.taffrail.api.internal.v1.BackupAwaited;
import io.taffrail.api.internal.v1.BackupDelta;
import io.taffrail.api.internal.v1.BackupKept;
import io.taffrail.api.internal.v1.BackupOrigin;
import io.taffrail.api.internal.v1.BackupPointName;
import io.taffrail.api.internal.v1.BackupTerms;
import io.taffrail.api.internal.v1.BackupUnfilled;
import io.taffrail.api.v1.BackupStatus;
import io.taffrail.api.v1.RecoveryPoint;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.PendingRestoreRange;
import io.taffrail.model.tier.RecoveryPointRetentionTerms;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts the state of backups and their recovery points between the model and protobuf, both for
 * the cluster's metadata and for the public API. Methods that read throw an {@code
 * IllegalArgumentException} if an id does not have 16 bytes.
 */
public final class BackupTranslator {
    private BackupTranslator() {}

    public static BackupPointName toProto(BackupPoint point) {
        return BackupPointName.newBuilder()
                .setClusterId(TierTranslator.toProto(point.clusterId()))
                .setNumber(point.number())
                .setTimeMs(point.timeMs())
                .build();
    }

    public static BackupPoint toModel(BackupPointName proto) {
        return new BackupPoint(
                TierTranslator.toUuid(proto.getClusterId()), proto.getNumber(), proto.getTimeMs());
    }

    public static BackupTerms toProto(RecoveryPointRetentionTerms terms) {
        return BackupTerms.newBuilder()
                .setRetentionMs(terms.retentionMs())
                .setRunMs(terms.runMs())
                .setRequested(terms.isRequested())
                .build();
    }

    public static RecoveryPointRetentionTerms toModel(BackupTerms proto) {
        return new RecoveryPointRetentionTerms(
                proto.getRetentionMs(), proto.getRunMs(), proto.getRequested());
    }

    /** Returns a point as clients see it. */
    public static RecoveryPoint describe(BackupPoint point) {
        Instant time = Instant.ofEpochMilli(point.timeMs());
        return RecoveryPoint.newBuilder()
                .setClusterId(point.clusterId().toString())
                .setNumber(point.number())
                .setTime(
                        Timestamp.newBuilder()
                                .setSeconds(time.getEpochSecond())
                                .setNanos(time.getNano()))
                .build();
    }

    /** Returns the state for clients, or empty if there is nothing to say. */
    public static Optional<BackupStatus> describe(BackupMetadata backups) {
        BackupStatus.Builder status =
                BackupStatus.newBuilder().setRestoringPartitionCount(backups.unfilledCount());
        backups.newest().map(BackupTranslator::describe).ifPresent(status::setNewest);
        return Optional.of(status.build())
                .filter(any -> !any.equals(BackupStatus.getDefaultInstance()));
    }

    static BackupDelta toProto(BackupChange change) {
        BackupDelta.Builder proto = BackupDelta.newBuilder();
        if (change instanceof BackupChange.Attempt attempt) {
            proto.getAttemptBuilder().setNumber(attempt.number()).setBeganMs(attempt.beganMs());
            attempt.sinceMs().ifPresent(proto.getAttemptBuilder()::setSinceMs);
        } else if (change instanceof BackupChange.Kept kept) {
            proto.setAdded(toProto(kept));
        } else if (change instanceof BackupChange.ExpiredBelow expired) {
            proto.setExpiredBelow(expired.number());
        } else if (change instanceof BackupChange.Origin origin) {
            proto.getOriginBuilder()
                    .setPoint(toProto(origin.point()))
                    .setFirstProducerId(origin.firstProducerId())
                    .setRehearsal(origin.isRehearsal())
                    .setReleased(origin.isReleased());
            origin.createdMs().ifPresent(proto.getOriginBuilder()::setCreatedMs);
        } else if (change instanceof BackupChange.Awaited awaited) {
            proto.getAwaitedBuilder().setSinceMs(awaited.sinceMs());
            awaited.topicId()
                    .map(TopicIdTranslator::toProto)
                    .ifPresent(proto.getAwaitedBuilder()::setTopicId);
        } else if (change instanceof BackupChange.Filling filling) {
            BackupUnfilled.Builder unfilled =
                    proto.getUnfilledBuilder()
                            .setTopicId(TopicIdTranslator.toProto(filling.topicId()))
                            .setPartition(filling.partition());
            filling.unfilled()
                    .ifPresent(range ->
                            unfilled.setSource(toProto(range.source()))
                                    .setStartOffset(range.startOffset())
                                    .setEndOffset(range.endOffset())
                                    .setCopyOf(range.copyOf().orElse("")));
        }
        return proto.build();
    }

    /** Reads a change. Empty if this version does not know its kind. */
    static Optional<BackupChange> toModel(BackupDelta proto) {
        return Optional.ofNullable(
                switch (proto.getChangeCase()) {
                    case ATTEMPT -> toModel(proto.getAttempt());
                    case ADDED -> toModel(proto.getAdded());
                    case EXPIRED_BELOW -> new BackupChange.ExpiredBelow(proto.getExpiredBelow());
                    case ORIGIN -> toModel(proto.getOrigin());
                    case UNFILLED -> toModel(proto.getUnfilled());
                    case AWAITED -> toModel(proto.getAwaited());
                    case CHANGE_NOT_SET -> null;
                });
    }

    private static BackupKept toProto(BackupChange.Kept kept) {
        BackupKept.Builder proto =
                BackupKept.newBuilder().setPoint(toProto(kept.point())).setBeganMs(kept.beganMs());
        kept.terms().ifPresent(terms -> proto.setTerms(toProto(terms)));
        if (kept.thinnedFrom() != kept.point().number()) {
            proto.setThinnedFrom(kept.thinnedFrom());
        }
        return proto.build();
    }

    private static BackupChange toModel(BackupKept proto) {
        return new BackupChange.Kept(
                toModel(proto.getPoint()),
                proto.getBeganMs(),
                proto.hasTerms() ? Optional.of(toModel(proto.getTerms())) : Optional.empty(),
                proto.hasThinnedFrom() ? proto.getThinnedFrom() : proto.getPoint().getNumber());
    }

    private static BackupChange toModel(BackupAttempt proto) {
        return new BackupChange.Attempt(
                proto.getNumber(),
                proto.getBeganMs(),
                proto.hasSinceMs() ? OptionalLong.of(proto.getSinceMs()) : OptionalLong.empty());
    }

    private static BackupChange toModel(BackupOrigin proto) {
        return new BackupChange.Origin(
                toModel(proto.getPoint()),
                proto.getFirstProducerId(),
                proto.getRehearsal(),
                proto.hasCreatedMs() ? OptionalLong.of(proto.getCreatedMs()) : OptionalLong.empty(),
                proto.getReleased());
    }

    private static BackupChange toModel(BackupAwaited proto) {
        return new BackupChange.Awaited(
                Optional.of(proto.getTopicId())
                        .filter(id -> !id.isEmpty())
                        .map(TopicIdTranslator::toModel),
                proto.getSinceMs());
    }

    private static BackupChange toModel(BackupUnfilled proto) {
        return new BackupChange.Filling(
                TopicIdTranslator.toModel(proto.getTopicId()),
                proto.getPartition(),
                proto.hasSource()
                        ? Optional.of(
                                new PendingRestoreRange(
                                        toModel(proto.getSource()),
                                        proto.getStartOffset(),
                                        proto.getEndOffset(),
                                        Optional.of(proto.getCopyOf())
                                                .filter(name -> !name.isEmpty())))
                        : Optional.empty());
    }
}
