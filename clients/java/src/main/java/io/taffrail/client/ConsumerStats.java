// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.util.List;

/**
 * State and counters of a member of a group, as plain values that any JSON library can write.
 *
 * @param healthy whether the member has joined, reaches its brokers, and has not ended
 * @param lastError message of the present failure, else of a handler's last one; null if there is
 *     none
 * @param processed number of records whose handler has returned. For a {@link GroupConsumer}, the
 *     records of all polls before the last one.
 * @param failedAttempts number of calls in which the handler failed
 * @param retrying number of records that wait for another attempt
 * @param deadLetters number of records that were stored as dead letters
 * @param skipped number of records that were skipped
 * @param lostPartitions number of times that a partition was taken from the member
 * @param lag sum of the partitions' lags; null if one is unknown, or the member is not in its group
 * @param partitions partitions that the member owns; none after a session timeout without a broker
 */
public record ConsumerStats(
        boolean healthy,
        String lastError,
        long processed,
        long failedAttempts,
        long retrying,
        long deadLetters,
        long skipped,
        long lostPartitions,
        Long lag,
        List<Partition> partitions) {
    public ConsumerStats {
        partitions = List.copyOf(partitions);
    }

    /**
     * Progress in one partition.
     *
     * @param position offset below which all records are processed
     * @param committed offset that the group has stored
     * @param highWatermark end of the partition; null if it is unknown
     * @param lag number of offsets between the position and that end; null if it is unknown
     */
    public record Partition(
            String topic,
            int partition,
            long position,
            long committed,
            Long highWatermark,
            Long lag) {}
}
