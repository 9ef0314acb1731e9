// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import java.util.List;
import java.util.Map;

/**
 * Decides which records a processor's handler gets next, and which may be committed. Times are
 * nanoseconds since the start of the processor. Pure, and for one thread.
 *
 * @param <T> type of the tasks
 */
interface HandlerSchedule<T extends HandlerSchedule.Task> {
    long NEVER = Long.MAX_VALUE;

    /** Input of one call of the handler. */
    interface Task {
        List<ConsumerRecord> records();

        /** Returns the number of failed attempts so far. */
        long failures();
    }

    /** Returns whether more records of a partition are of use now. */
    boolean wants(PartitionRef partition);

    /** Adds the next records of one partition, at least one. */
    void add(List<ConsumerRecord> records, long now);

    /** Returns a task that counts as running from now on, or null if none may begin. */
    T next(long now);

    /** Returns the time at which waiting alone makes a task ready, or {@link #NEVER}. */
    long due();

    void finish(T task);

    void repeat(T task, HandlerOutcome.Again again, long now);

    /** Returns the last record of each finished prefix that has grown since the last call. */
    List<ConsumerRecord> takeProgress();

    /** Drops the records of a partition that are not running. Add new ones only when none runs. */
    void drop(PartitionRef partition);

    /**
     * Returns how many finished records of each dropped partition follow an unfinished one. Names a
     * partition once, after the {@link #takeProgress} that follows its last task.
     */
    default Map<PartitionRef, Integer> takeRepeats() {
        return Map.of();
    }

    boolean isRunning(PartitionRef partition);

    /** Returns the number of records that wait for another attempt. */
    int retrying();
}
