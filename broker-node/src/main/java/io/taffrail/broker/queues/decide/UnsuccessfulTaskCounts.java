// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Counts the tasks of a queue that have ended without a success: dead, expired or cancelled. The
 * coordinator's log stores these counts with the queue's settings.
 */
final class UnsuccessfulTaskCounts {
    private final TaskOutcomeHistory endings;
    private long dead;
    private long expired;
    private long deadExpired;
    private long cancelled;

    UnsuccessfulTaskCounts(QueueRecord.Entry stored, TaskOutcomeHistory endings) {
        this.endings = endings;
        this.dead = stored.dead();
        this.expired = stored.expired();
        this.deadExpired = stored.deadExpired();
        this.cancelled = stored.cancelled();
    }

    QueueRecord.Entry entryWith(TaskQueueSettings settings, QueueDeliveryControls controls) {
        return new QueueRecord.Entry(settings, dead, expired, deadExpired, cancelled, controls);
    }

    void countDead() {
        dead++;
    }

    void countCancelled() {
        cancelled++;
    }

    /** Takes back what the deletion of a topic has counted, because its records return (B22). */
    void uncount(QueueRecord.Entry before, boolean isOfDeadTopic) {
        if (isOfDeadTopic) {
            deadExpired = Math.min(deadExpired, before.deadExpired());
        } else {
            expired = Math.min(expired, before.expired());
        }
    }

    void countExpired(long jobs) {
        expired += jobs;
    }

    /**
     * Counts the offsets without records that a cursor is about to pass, if jobs may have had them.
     */
    void countCompacted(QueuePartitionState lane, long untilOffset) {
        long gone = lane.unreadBelow(Math.min(untilOffset, lane.seen().compactedBelow()));
        if (gone > 0) {
            expired += gone;
            noteGone(lane, untilOffset);
        }
    }

    /** Notes in the history that the unread records below an offset are gone. */
    void noteGone(QueuePartitionState lane, long untilOffset) {
        if (lane.isOfDeadTopic()) {
            endings.forgetBelow(lane.partition, untilOffset);
        } else {
            endings.putAll(
                    lane.partition,
                    lane.offset(),
                    untilOffset,
                    TaskStatus.State.DROPPED,
                    lane.skips::has);
        }
    }

    /** Counts the unread records and the dead letters below an offset, because they are gone. */
    void countDeleted(QueuePartitionState lane, long untilOffset) {
        expired += lane.unreadBelow(untilOffset);
        deadExpired += lane.deadLettersBelow(untilOffset);
    }
}
