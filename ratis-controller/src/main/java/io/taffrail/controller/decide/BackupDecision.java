// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupChange.Attempt;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides the requests with which brokers begin, commit, thin out and expire backups (recovery
 * points), and report the progress of a restore. It passes the steps of a restore on to {@code
 * PointRestoreDecision}.
 */
final class BackupDecision {
    /**
     * Numbers follow the clock, so that a cluster whose disks were set back to a snapshot uses none
     * again.
     */
    private static final long MS_OF_A_NUMBER = 100;

    /** Leaves room in the twelve digits of an object's name, also after a wrong clock. */
    private static final long MAX_NUMBER = 900_000_000_000L;

    private BackupDecision() {}

    static CommandResult decide(DecisionBuilder draft, BackupRequest request) {
        if (!draft.supports(FeatureLevel.BACKUPS)) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.FEATURE_LEVEL_TOO_LOW,
                                    "backups need feature level %d: upgrade all nodes, then run 'taffrail cluster finalize'"
                                            .formatted(FeatureLevel.BACKUPS))
                            .with("required", FeatureLevel.BACKUPS));
        }
        BackupMetadata backups = draft.image().tiers().backups();
        if (request instanceof BackupRequest.Restore restore) {
            return PointRestoreDecision.decide(draft, restore);
        }
        if (request instanceof BackupRequest.Await await) {
            return PointRestoreDecision.await(draft, await.topicId());
        }
        PointRestoreDecision.endAbandonedWait(draft);
        if (request instanceof BackupRequest.Begin) {
            return begin(draft, backups);
        }
        if (request instanceof BackupRequest.Commit commit) {
            return commit(draft, backups, commit);
        }
        if (request instanceof BackupRequest.Filled filled) {
            filled.leaderships().forEach(leadership -> fill(draft, leadership));
        } else if (backups.unfilled().isEmpty()
                && !backups.isCreating()) { // a restore needs its point
            if (request instanceof BackupRequest.Thin thin) {
                thin(draft, backups, thin);
            } else {
                expiry(backups, request).forEach(draft::add);
            }
        }
        return draft.accept(new CommandReply.Done());
    }

    private static CommandResult begin(DecisionBuilder draft, BackupMetadata backups) {
        if (backups.isRehearsal() || backups.isCreating()) {
            return draft.refuse(
                    LogFailure.of(
                            LogError.INVALID_CONFIG,
                            backups.isRehearsal()
                                    ? "a rehearsal takes no recovery points, because it never writes to the store"
                                    : "the cluster is being restored"));
        }
        Attempt last = backups.attempt();
        long timeMs = draft.timeMs();
        if (draft.supports(FeatureLevel.POINT_TERMS) && timeMs <= last.beganMs()) {
            // The log's time stands still after a controller's clock was ahead. Unless it moves,
            // no point would begin after a tier's retirement, and its objects would stay (B8).
            timeMs = last.beganMs() + 1;
            draft.ledger(draft.ledger().atLeast(timeMs));
        }
        draft.add(
                new Attempt(
                        Math.max(
                                last.number() + 1,
                                Math.min(draft.timeMs() / MS_OF_A_NUMBER, MAX_NUMBER)),
                        timeMs,
                        OptionalLong.of(last.sinceMs().orElse(draft.timeMs()))));
        return draft.accept(new CommandReply.Done());
    }

    /** Refuses an earlier attempt, whose objects a sweep may have deleted (B1). */
    private static CommandResult commit(
            DecisionBuilder draft, BackupMetadata backups, BackupRequest.Commit commit) {
        BackupPoint point = commit.point();
        if (!backups.isActive() || point.number() != backups.attempt().number()) {
            return draft.refuse(
                    DecisionBuilder.staleEpoch(
                            "attempt", point.number(), backups.attempt().number()));
        }
        if (!backups.points().containsKey(point.number())) {
            draft.add(
                    new BackupChange.Kept(
                            point,
                            backups.attempt().beganMs(),
                            commit.terms()
                                    .filter(any -> draft.supports(FeatureLevel.POINT_TERMS))));
        }
        return draft.accept(new CommandReply.Done());
    }

    private static void fill(DecisionBuilder draft, BackupRequest.Leadership leader) {
        MetadataImage image = draft.image();
        if (image.tiers().backups().unfilledOf(leader.topicId(), leader.partition()).isPresent()
                && image.partition(leader.topicId(), leader.partition())
                        .filter(entry -> entry.leaderEpoch() == leader.leaderEpoch())
                        .isPresent()) {
            draft.add(
                    new BackupChange.Filling(
                            leader.topicId(), leader.partition(), Optional.empty()));
        }
    }

    private static void thin(
            DecisionBuilder draft, BackupMetadata backups, BackupRequest.Thin thin) {
        BackupChange.Kept first = backups.points().get(thin.fromNumber());
        BackupChange.Kept kept = backups.points().get(thin.keptNumber());
        if (draft.supports(FeatureLevel.POINT_TERMS)
                && first != null
                && kept != null
                && thin.fromNumber() < thin.keptNumber()) {
            draft.add(
                    new BackupChange.Kept(
                            kept.point(), kept.beganMs(), kept.terms(), first.thinnedFrom()));
        }
    }

    private static List<BackupChange> expiry(BackupMetadata backups, BackupRequest request) {
        if (request instanceof BackupRequest.Expire expire) {
            long below =
                    Math.min(
                            expire.belowNumber(),
                            backups.newest().map(BackupPoint::number).orElse(0L));
            return backups.points().headMap(below).isEmpty()
                    ? List.of()
                    : List.of(new BackupChange.ExpiredBelow(below));
        }
        if (request instanceof BackupRequest.End end) {
            return end.attempt() == backups.attempt().number() ? backups.ending() : List.of();
        }
        return backups.origin().stream()
                .filter(origin -> !origin.isRehearsal() && !origin.isReleased())
                .<BackupChange>map(origin ->
                        new BackupChange.Origin(
                                origin.point(),
                                origin.firstProducerId(),
                                false,
                                origin.createdMs(),
                                true))
                .toList();
    }
}
