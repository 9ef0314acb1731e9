// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tells the leaders of a broker, before they delete by age, which records and tombstones are still
 * needed by work queues and consumer groups (H1). Thread-safe. No method blocks, and no future
 * fails.
 *
 * <p>An answer is for one deletion, which must follow at once. It says nothing about a queue that
 * is created later, so a caller must not keep it.
 */
public interface RetentionHolds {
    /**
     * Answer about tombstones.
     *
     * @param heldOffset offset from which they must stay
     * @param isChecked whether all groups have been compared with the horizon
     */
    record OfGroups(long heldOffset, boolean isChecked) {}

    /**
     * Completes with the offset from which age must delete nothing. That is at most {@code
     * expiredEnd}, and 0 if it is unknown.
     *
     * @param expiredEnd log start that retention would choose without queues
     */
    CompletableFuture<Long> ofQueues(PartitionLog log, long expiredEnd);

    /** Notes that a partition has no records that are too old. */
    void onNothingExpired(TopicPartition partition);

    /**
     * Does for tombstones what {@link #ofQueues} does for records.
     *
     * @param horizon offset after the last tombstone that was removed
     * @param retention the topic's delete.retention.ms
     */
    CompletableFuture<OfGroups> ofGroups(
            PartitionLog log, long expiredEnd, long horizon, Duration retention);

    /** Returns why a partition takes no records: a queue holds it back, and a disk is short. */
    Optional<LogFailure> refusalOfAppend(TopicPartition partition);
}
