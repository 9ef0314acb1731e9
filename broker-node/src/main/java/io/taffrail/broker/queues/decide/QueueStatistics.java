// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Holds the state of a work queue as operators see it: its progress in each partition, its workers,
 * and its number of tasks in each state.
 *
 * @param waiting jobs that wait for a worker, or for their key
 * @param delayed jobs that wait for their time
 * @param obstacle reason why records are not taken, or dead letters not stored
 */
public record QueueStatistics(
        QueueRecord.Entry entry,
        List<Partition> partitions,
        Map<PartitionId, Due> due,
        int workers,
        List<Load> firstWorkers,
        int waiting,
        int delayed,
        int held,
        int dying,
        Optional<String> obstacle) {
    /**
     * Progress in one partition.
     *
     * @param unfinishedOffset offset below which all records are finished
     * @param open number of open tasks and scheduled jobs
     */
    public record Partition(
            PartitionId id,
            QueueRecord.Cursor cursor,
            long unfinishedOffset,
            int open,
            BacklogIndex census) {
        /** Returns the number of dead letters below {@code end} that no redrive has covered. */
        public long deadLettersBelow(long end) {
            return census.count(cursor.redriveOffset(), end);
        }
    }

    /**
     * Times from which the unfinished records of a partition are due.
     *
     * @param knownMs earliest one that the coordinator knows, or the largest number
     * @param undatedOffset first offset whose record counts as due {@code delayMs} after its append
     */
    public record Due(long knownMs, long undatedOffset, long delayMs) {}

    /** Worker with the numbers of its tasks. */
    public record Load(String name, int held, int lost, int places) {}
}
