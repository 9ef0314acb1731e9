// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Settings and figures of a work queue. The optional ones are empty if a partition's leader did not
 * answer.
 *
 * @param unread offsets that have not become tasks yet
 * @param waiting open tasks that wait for a worker, or for their key
 * @param delayed jobs that wait for their time
 * @param held tasks that workers hold
 * @param dying tasks whose dead letters are not stored yet
 * @param deadLetters records in the dead topic that no redrive has covered
 * @param deadTotal dead letters since the queue was created
 * @param expiredTotal offsets that were deleted before they were finished
 * @param oldestAge age of the oldest unfinished record, or zero
 * @param problem reason why records or dead letters wait, or an empty text
 * @param partitions those of the topic, and then those of the dead topic; none in a list of queues
 * @param deadLettersExpiredTotal dead letters that were deleted before a redrive
 * @param oldestDueAge longest time for which an unfinished record has been due, or zero
 * @param unreadExact false if {@code unread} is only an upper bound, which may include aborted
 *     records and the markers of transactions
 * @param deadLettersExact false if {@code deadLetters} is only an upper bound
 * @param paused whether it delivers no tasks until it is resumed
 * @param ratePerSecond limit for the tasks that it delivers, or 0
 * @param cancelledTotal jobs that were cancelled since the queue was created
 * @param firstWorkers up to 100 workers; none in a list of queues
 */
public record QueueDescription(
        String queue,
        QueueSettings settings,
        int workers,
        OptionalLong unread,
        int waiting,
        int delayed,
        int held,
        int dying,
        OptionalLong deadLetters,
        long deadTotal,
        long expiredTotal,
        Optional<Duration> oldestAge,
        String problem,
        List<Partition> partitions,
        long deadLettersExpiredTotal,
        Optional<Duration> oldestDueAge,
        boolean unreadExact,
        boolean deadLettersExact,
        boolean paused,
        double ratePerSecond,
        long cancelledTotal,
        List<Worker> firstWorkers) {

    /**
     * Progress in one partition.
     *
     * @param unfinishedOffset offset below which all records are finished
     * @param nextOffset offset of the next record that becomes a task
     * @param redriveOffset only for the dead topic: first offset that no redrive has covered
     */
    public record Partition(
            PartitionRef partition,
            long unfinishedOffset,
            long nextOffset,
            OptionalLong endOffset,
            int open,
            OptionalLong redriveOffset) {}

    /**
     * Worker of the queue.
     *
     * @param name its host and process id
     * @param lost tasks that were taken from it, and that it may still run
     */
    public record Worker(String name, int held, int lost, int maxTasks) {}
}
