// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import io.taffrail.model.TopicId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Describes one change to the metadata about backups ({@code BackupMetadata}): a backup was
 * attempted, completed or expired, or a restore made progress. A completed backup is called a
 * recovery point.
 */
public sealed interface BackupChange {
    /**
     * The latest attempt to take a point. Times are those of the active controller.
     *
     * @param sinceMs start of the first attempt; empty once backups are off and no point is left
     */
    record Attempt(long number, long beganMs, OptionalLong sinceMs) implements BackupChange {}

    /**
     * Point that was committed.
     *
     * @param beganMs start of its attempt, by the clock that also retires tiers
     * @param terms empty if it was taken below {@code FeatureLevel.POINT_TERMS}
     * @param thinnedFrom lowest number of the points that it has replaced, or else its own. This
     *     change removes those points (B19)
     */
    record Kept(
            BackupPoint point,
            long beganMs,
            Optional<RecoveryPointRetentionTerms> terms,
            long thinnedFrom)
            implements BackupChange {
        public Kept(BackupPoint point, long beganMs, Optional<RecoveryPointRetentionTerms> terms) {
            this(point, beganMs, terms, point.number());
        }
    }

    /** Expiry of all points with a lower number. */
    record ExpiredBelow(long number) implements BackupChange {}

    /**
     * Restore that a cluster came from.
     *
     * @param createdMs time at which the last topic was created; empty before that (B11)
     * @param isReleased whether the point is no longer kept (B16)
     * @param firstProducerId lowest number of a producer or writer that began after the restore
     *     (B12)
     */
    record Origin(
            BackupPoint point,
            long firstProducerId,
            boolean isRehearsal,
            OptionalLong createdMs,
            boolean isReleased)
            implements BackupChange {}

    /**
     * Topic that a restore is about to create. Coordinators keep what they have about it (B22).
     *
     * @param topicId its new id, or empty if none is awaited
     * @param sinceMs start of the wait, by the active controller's clock
     */
    record Awaited(Optional<TopicId> topicId, long sinceMs) implements BackupChange {
        public static final Awaited NONE = new Awaited(Optional.empty(), 0);
    }

    /** Records that the replicas of a partition must fetch, or empty if none are left (B13). */
    record Filling(TopicId topicId, int partition, Optional<PendingRestoreRange> unfilled)
            implements BackupChange {}
}
