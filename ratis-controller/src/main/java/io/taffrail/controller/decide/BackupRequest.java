// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.RecoveryPointRetentionTerms;
import io.taffrail.model.tier.TopicTier;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Asks the controller, on behalf of a broker, to record one step of taking, expiring or restoring a
 * backup (a recovery point). It is sent inside a {@code TierRequest.Backup}.
 */
public sealed interface BackupRequest {
    /** Start of an attempt under a higher number (B1). */
    record Begin() implements BackupRequest {}

    /** Report that the index of a point is in the store. */
    record Commit(BackupPoint point, Optional<RecoveryPointRetentionTerms> terms)
            implements BackupRequest {
        public Commit(BackupPoint point) {
            this(point, Optional.empty());
        }
    }

    /** Replacement of the points from one number on by a later point (B19). */
    record Thin(long fromNumber, long keptNumber) implements BackupRequest {}

    /** Expiry of the points with a lower number. The newest one stays. */
    record Expire(long belowNumber) implements BackupRequest {}

    /** End of all points, unless an attempt has followed this one. */
    record End(long attempt) implements BackupRequest {}

    /** End of the time for which the restored point is kept (B16). */
    record ReleaseOrigin() implements BackupRequest {}

    /** Report of leaders that all replicas which can be elected have the restored records (B13). */
    record Filled(List<Leadership> leaderships) implements BackupRequest {
        public Filled {
            leaderships = List.copyOf(leaderships);
        }
    }

    /** Announcement of the id of a topic that will be restored. It replaces any other (B22). */
    record Await(TopicId topicId) implements BackupRequest {}

    /** Partition in one leader epoch. */
    record Leadership(TopicId topicId, int partition, int leaderEpoch) {}

    /**
     * Step of a restore (B11). The first one begins it. Repeating a step has no further effect,
     * except that it can raise the start of a partition that is not filled yet.
     *
     * @param nextProducerId first id that the point's cluster had not given out
     */
    record Restore(
            BackupPoint point,
            Mode mode,
            UUID storeId,
            long nextProducerId,
            List<Topic> topics,
            boolean isLast)
            implements BackupRequest {
        public Restore {
            topics = List.copyOf(topics);
        }
    }

    /** Kinds of restore. */
    enum Mode {
        REHEARSAL,
        TAKE_OVER,
        UNDELETE
    }

    /**
     * Topic to create.
     *
     * @param tier new place of a topic that continues a tier
     * @param copyOf name of the topic in the point, if the new one has another (B23)
     * @param isAwaited whether coordinators have got its groups and queues (B22)
     */
    record Topic(
            TopicEntry entry,
            Optional<TopicTier> tier,
            List<Partition> partitions,
            Optional<String> copyOf,
            boolean isAwaited) {
        /** Creates a topic of the restore of a whole cluster. */
        public Topic(TopicEntry entry, Optional<TopicTier> tier, List<Partition> partitions) {
            this(entry, tier, partitions, Optional.empty(), false);
        }

        public Topic {
            partitions = List.copyOf(partitions);
        }
    }

    /**
     * Partition to create, whose logs begin and end at these offsets.
     *
     * @param tierStartOffset log start in a topic that continues a tier
     * @param uploaded manifest with the records between the two starts
     */
    record Partition(
            int leaderEpoch,
            long startOffset,
            long endOffset,
            long tierStartOffset,
            Optional<ManifestPointer> uploaded) {}
}
