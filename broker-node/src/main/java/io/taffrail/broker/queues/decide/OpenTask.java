// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.queues.decide.StoredTask.State;
import java.util.Optional;
import java.util.Set;

/**
 * Holds the state of a record that a queue has taken and not finished, such as its attempts, its
 * due time and the worker that holds it. Only {@link TaskTable} and its {@link TaskLists} change
 * it.
 */
final class OpenTask {
    /**
     * Estimate of its heap: 120 bytes, its grants, and entries in the indexes by offset, key and
     * state.
     */
    static final int BYTES = 320;

    private static final int LOSSES_OF_A_SUSPECT = 2;

    final QueuePartitionState lane;
    final long offset;
    final int leaderEpoch;
    final long keyHash;

    // Stored, as StoredTask describes
    State state;
    int attempts;
    int losses;
    long dueMs;
    long pauseMs;
    Optional<WorkerIdentity> holder;
    TaskGrant grant;

    int page;
    TaskRecord record; // null unless it is in memory
    Set<OpenTask> list; // null unless it waits for a time, a read, a worker or a burial
    OpenTask before; // open task with the same key and the next lower offset, or null
    OpenTask after;

    /** Start of its attempt, also of a withheld one, by the coordinator's own time. */
    long heldSinceMs;

    /** True for a dead letter whose record this coordinator has read, which gave its origin. */
    boolean wasRead;

    Optional<TaskRecord.Origin> origin = Optional.empty();

    /** True while it waits for its lost attempts to end (Q14). */
    boolean isWithheld;

    /**
     * True if it waits for its time because its handler or its record has asked for that, and not
     * after a failure. A new coordinator knows it only of a task that has never failed.
     */
    boolean isPostponed;

    /** True while {@link QueuePartitionState#resting} counts it. */
    boolean rests;

    /** Reason for its dead letter. A new coordinator does not know it. */
    String error = "";

    /** True while a held task waits for its resend (Q4), or a dying task for its append (Q10). */
    boolean inTransit;

    /**
     * Earliest grant that is known to be for this record. A truncation gives its offset to another.
     */
    TaskGrant firstGrant;

    /**
     * True if an earlier attempt has succeeded, so that the task ends with the present one (Q5).
     */
    boolean hasSucceeded;

    /**
     * Time that its record asks for, or 0. A new coordinator knows it only before the first
     * attempt.
     */
    long scheduledMs;

    OpenTask(QueuePartitionState lane, StoredTask stored) {
        this.lane = lane;
        this.offset = stored.offset();
        this.leaderEpoch = stored.leaderEpoch();
        this.keyHash = stored.keyHash();
        this.state = stored.state();
        this.attempts = stored.attempts();
        this.losses = stored.losses();
        this.dueMs = stored.dueMs();
        this.pauseMs = stored.pauseMs();
        this.holder = stored.holder();
        this.grant = stored.grant();
        this.firstGrant = grant;
        this.isPostponed = attempts == 0;
        this.scheduledMs = grant.equals(TaskGrant.NONE) ? dueMs : 0;
    }

    StoredTask stored() {
        return new StoredTask(
                offset,
                leaderEpoch,
                keyHash,
                state,
                attempts,
                losses,
                dueMs,
                dueMs == 0 ? 0 : pauseMs,
                holder,
                grant);
    }

    TaskId id() {
        return new TaskId(lane.partition, offset, grant);
    }

    boolean isSuspect() {
        return losses >= LOSSES_OF_A_SUSPECT;
    }
}
