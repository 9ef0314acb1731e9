// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Decides which records a queue's cursor passes without opening a task, because they are skipped or
 * not due yet. It also opens the tasks of scheduled records when their time has come (Q18, Q19,
 * Q21).
 */
final class TaskSchedulingDecisions {
    private final TaskTable table;

    TaskSchedulingDecisions(TaskTable table) {
        this.table = table;
    }

    /**
     * Returns whether the record at a lane's cursor belongs into its schedule. One that a deleted
     * queue had postponed does not, because only a task passes its delay on to a successor (Q11).
     */
    boolean isScheduled(QueuePartitionState lane, TaskRecord record) {
        TaskQueueSettings settings = table.settings();
        return record.dueMs() > table.wallMs()
                && !lane.isOfDeadTopic()
                && lane.skips.dueMs(record.offset(), record.leaderEpoch()) == 0
                && record.dueMs() < ScheduledTaskRange.END_OF_TIME_MS
                && !(settings.ordered() && record.keyHash() != 0)
                && (settings.delayMs() == 0
                        || record.dueMs() - record.appendTimeMs() >= settings.delayMs())
                && lane.schedule.isStillToCome(new ScheduledTask(record.dueMs(), record.offset()));
    }

    boolean mayPass(QueuePartitionState lane, TaskRecord record) {
        return lane.skips.has(record.offset(), record.leaderEpoch())
                || (isScheduled(lane, record) && table.hasRoomBesideTasks());
    }

    /** Moves a lane's cursor past a record that is skipped or scheduled. */
    void pass(QueuePartitionState lane, TaskRecord record) {
        if (!lane.skips.has(record.offset(), record.leaderEpoch())) {
            table.expireReplaced(lane, record.offset());
            lane.schedule.add(record);
        }
        table.totals().countCompacted(lane, record.offset());
        lane.advance(record.next());
        table.markChanged(lane);
    }

    /**
     * Opens tasks for the scheduled jobs that are due. A burst takes half of the places, unless
     * workers would wait.
     */
    void openDue() {
        for (QueuePartitionState lane : table.lanes().values()) {
            while (lane.schedule.nextDueMs() <= table.wallMs()
                    && table.hasPlace(lane)
                    && (lane.takenPlaces() < table.settings().maxOpen() / 2
                            || lane.unloaded.size() + table.readyCount() < OpenTaskPages.TASKS)) {
                table.openAside(lane, lane.schedule.takeNext());
            }
        }
    }
}
