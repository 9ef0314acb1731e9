// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.queues.decide.StoredTask.State;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sorts a queue's open tasks into lists by what they wait for: their due time, the end of their
 * lost attempts, a worker, or the append to the dead-letter topic. Those that wait for their record
 * to be read are listed in their {@link QueuePartitionState}. Owned by the {@link TaskTable}.
 */
final class TaskLists {
    private final NavigableSet<OpenTask> sleeping =
            new TreeSet<>(
                    Comparator.<OpenTask>comparingLong(task -> task.dueMs)
                            .thenComparingLong(task -> task.offset)
                            .thenComparing(task -> task.lane.partition));
    private final Set<OpenTask> withheld = new LinkedHashSet<>();
    private final Set<OpenTask> ready = new LinkedHashSet<>();
    private final Set<OpenTask> readySuspects = new LinkedHashSet<>();
    private final Set<OpenTask> toBury = new LinkedHashSet<>();

    /** Moves a task to the list that its state calls for, or out of all lists. */
    void place(OpenTask task, long wallMs) {
        remove(task);
        task.list = listOf(task, wallMs);
        if (task.list != null) {
            task.list.add(task);
        }
        task.rests =
                task.isPostponed
                        && task.state == State.WAITING
                        && task.before == null
                        && task.dueMs > wallMs;
        task.lane.resting += task.rests ? 1 : 0;
    }

    static void remove(OpenTask task) {
        task.lane.resting -= task.rests ? 1 : 0;
        task.rests = false;
        if (task.list != null) {
            task.list.remove(task);
            task.list = null;
        }
    }

    private Set<OpenTask> listOf(OpenTask task, long wallMs) {
        if (task.state == State.HELD) {
            return task.inTransit && task.record == null ? task.lane.needed : null;
        }
        if (task.state == State.DYING ? task.inTransit : task.before != null) {
            return null;
        }
        if (task.isWithheld) {
            return withheld;
        }
        if (task.dueMs > wallMs) {
            return sleeping;
        }
        if (task.state == State.DYING) {
            return task.record == null ? task.lane.needed : toBury;
        }
        if (task.record == null) {
            return task.lane.unloaded;
        }
        return task.isSuspect() ? readySuspects : ready;
    }

    /** Moves on the tasks that are due at this time. */
    void wake(long wallMs) {
        while (!sleeping.isEmpty() && sleeping.first().dueMs <= wallMs) {
            place(sleeping.first(), wallMs);
        }
    }

    /** Returns the next task for a worker, or null. Suspects come first, if it may take one. */
    OpenTask nextReady(boolean takesSuspect) {
        Set<OpenTask> from = takesSuspect && !readySuspects.isEmpty() ? readySuspects : ready;
        return from.isEmpty() ? null : from.iterator().next();
    }

    /** Called when the wall clock has been set back. */
    void limitPauses(long wallMs) {
        List.copyOf(sleeping).forEach(task -> limitPause(task, wallMs));
    }

    /** Keeps a clock that is behind the one that began a pause from making it longer (Q9). */
    void limitPause(OpenTask task, long wallMs) {
        if (task.pauseMs > 0 && task.dueMs - wallMs > task.pauseMs) {
            remove(task); // before its time changes its place in the order
            task.dueMs = wallMs + task.pauseMs;
            place(task, wallMs);
        }
    }

    /**
     * Keeps a jump ahead, such as the repair of a clock, from ending pauses. Returns their tasks.
     */
    List<OpenTask> shiftPauses(long jumpMs, long wallMs) {
        List<OpenTask> pausing = sleeping.stream().filter(task -> task.pauseMs > 0).toList();
        for (OpenTask task : pausing) {
            remove(task);
            task.dueMs += jumpMs;
            place(task, wallMs);
        }
        return pausing;
    }

    List<OpenTask> withheld() {
        return List.copyOf(withheld);
    }

    boolean isReady(OpenTask task) {
        return ready.contains(task);
    }

    int readyCount() {
        return ready.size();
    }

    int readySuspectCount() {
        return readySuspects.size();
    }

    boolean hasDeadLetter() {
        return !toBury.isEmpty();
    }

    OpenTask nextDeadLetter() {
        return toBury.iterator().next();
    }
}
