// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.PartitionId;

/**
 * Describes one task of a queue as an operator sees it, whether it is unread, in progress or
 * finished. The code calls a task in any of these states a job, to tell it from an open task.
 *
 * @param dueMs time for which it waits, or 0
 * @param error reason for its last failure, if that is known
 * @param worker name of its holder, or an empty text
 */
public record TaskStatus(
        PartitionId partition,
        long offset,
        State state,
        int attempts,
        long dueMs,
        String error,
        String worker) {
    /**
     * State of a job. The coordinator reads no record for it, so UNREAD, DEAD and DONE also stand
     * for offsets without one.
     */
    public enum State {
        UNREAD,
        DELAYED,
        WAITING,
        HELD,
        DYING,
        DEAD,
        DONE,
        CANCELLED,
        DISCARDED,
        /** A reset or the deletion of its record has ended it. */
        DROPPED,
        /** It has become a dead letter, or the history does not have it. */
        UNKNOWN;

        public boolean hasEnded() {
            return compareTo(DONE) >= 0;
        }
    }

    /** Change that an operator makes to a job. */
    public enum Action {
        CANCEL,
        RETRY,
        REDRIVE,
        DISCARD
    }

    static TaskStatus in(State state, PartitionId partition, long offset) {
        return new TaskStatus(partition, offset, state, 0, 0, "", "");
    }
}
