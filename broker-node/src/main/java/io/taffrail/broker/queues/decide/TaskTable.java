// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.QueueRecord.Seen;
import io.taffrail.broker.queues.decide.StoredTask.State;
import io.taffrail.model.ClockTolerance;
import io.taffrail.model.LogPosition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Holds the unfinished (open) tasks of one work queue in memory, with the queue's settings and its
 * state in each partition (a lane). Every change of a task goes through this class, which keeps the
 * task in the one list for the thing that it waits for ({@link TaskLists}).
 */
final class TaskTable {
    /** Memory that the records of tasks behind their keys leave for all other records. */
    private static final long SPARE_BYTES = 4 << 20;

    private final QueueMemory.Accounts memory;
    private final WorkerRegistry workers;
    private final SortedMap<PartitionId, QueuePartitionState> lanes = new TreeMap<>();
    private final TaskLists lists = new TaskLists();
    private final TaskOutcomeHistory endings;
    private final UnsuccessfulTaskCounts totals;
    private final DeadLetterIndex links;
    private final Set<QueuePartitionState> changed = new LinkedHashSet<>();
    private TaskQueueSettings settings;

    private QueueDeliveryControls controls;

    private long wallMs;

    TaskTable(
            QueueRecord.Entry entry,
            QueueMemory.Accounts memory,
            WorkerRegistry workers,
            long wallMs) {
        this.memory = memory;
        this.workers = workers;
        this.endings = new TaskOutcomeHistory(memory.endings());
        this.settings = entry.settings();
        this.totals = new UnsuccessfulTaskCounts(entry, endings);
        this.links = new DeadLetterIndex(memory.links());
        this.controls = entry.controls();
        this.wallMs = wallMs;
    }

    QueueRecord.Entry entry() {
        return totals.entryWith(settings, controls);
    }

    DeadLetterIndex links() {
        return links;
    }

    UnsuccessfulTaskCounts totals() {
        return totals;
    }

    TaskOutcomeHistory endings() {
        return endings;
    }

    QueueDeliveryControls controls() {
        return controls;
    }

    void controls(QueueDeliveryControls changed) {
        controls = changed;
    }

    TaskQueueSettings settings() {
        return settings;
    }

    void settings(TaskQueueSettings altered) {
        if (altered.delayMs() != settings.delayMs()) {
            lanes.values().forEach(QueuePartitionState::forgetCensus);
        }
        settings = altered;
    }

    /** Moves to a time of the wall clock, and wakes the tasks that are due then (Q9). */
    void at(long nowWallMs) {
        long stepMs = nowWallMs - wallMs;
        wallMs = nowWallMs;
        if (stepMs < 0) {
            lists.limitPauses(wallMs);
        } else if (stepMs > ClockTolerance.MS) {
            lists.shiftPauses(stepMs, wallMs).forEach(this::markChanged);
        }
        lists.wake(wallMs);
    }

    long wallMs() {
        return wallMs;
    }

    // Lanes

    SortedMap<PartitionId, QueuePartitionState> lanes() {
        return lanes;
    }

    void add(QueuePartitionState lane) {
        lanes.put(lane.partition, lane);
        memory.tasks().add(QueuePartitionState.BYTES);
        markChanged(lane);
    }

    /** Removes a lane without open tasks. */
    void remove(QueuePartitionState lane) {
        lanes.remove(lane.partition);
        changed.remove(lane);
        memory.tasks().add(-QueuePartitionState.BYTES);
    }

    /** Returns false for a lane that was removed. */
    boolean has(QueuePartitionState lane) {
        return lanes.get(lane.partition) == lane;
    }

    /** Sets or ends the reservation of a lane. */
    void reserve(QueuePartitionState lane, Optional<TaskReservation> reservation) {
        if (has(lane) && !lane.reservation().equals(reservation)) {
            lane.reserve(reservation);
            markChanged(lane);
        }
    }

    void markChanged(QueuePartitionState lane) {
        changed.add(lane);
    }

    void see(QueuePartitionState lane, Seen seen) {
        lane.see(seen);
        markChanged(lane);
    }

    List<QueuePartitionState> takeChanged() {
        List<QueuePartitionState> taken = List.copyOf(changed);
        changed.clear();
        return taken;
    }

    /** Returns whether a lane may have one more open task (Q8). */
    boolean hasPlace(QueuePartitionState lane) {
        return hasPlaces(lane, 1);
    }

    boolean hasPlaces(QueuePartitionState lane, int count) {
        long bytes = bytesOfMore(lane, count);
        return lane.takenPlaces() + count <= settings.maxOpen()
                && (bytes == 0 || memory.tasks().hasRoomFor(bytes));
    }

    /** Counts the memory of tasks that a lane is about to get, or to lose if negative. */
    void charge(QueuePartitionState lane, int added) {
        memory.tasks().add(bytesOfMore(lane, added));
    }

    /** Leaves out the first page, which is reserved (Q8). */
    private static long bytesOfMore(QueuePartitionState lane, int added) {
        int beyond = lane.openCount() - OpenTaskPages.TASKS;
        return (long) OpenTask.BYTES * (Math.max(0, beyond + added) - Math.max(0, beyond));
    }

    /**
     * Returns whether a mark or a skip may be added. They leave a tenth of the memory to tasks,
     * without which no mark could leave.
     */
    boolean hasRoomBesideTasks() {
        return memory.tasks().mayGrowBy(0.1);
    }

    boolean hasRoomForSkips(int count) {
        return hasRoomBesideTasks() && memory.tasks().hasRoomFor((long) count * CursorSkips.BYTES);
    }

    /** Ends a task ahead of the cursor whose offset has got another record. */
    void expireReplaced(QueuePartitionState lane, long offset) {
        if (!lane.skips.isEmpty()) {
            expire(lane, offset, offset + 1);
        }
    }

    // The beginning and the end of a task

    /** Opens the task for the record at a lane's cursor, and moves the cursor past it (Q1). */
    OpenTask open(QueuePartitionState lane, TaskRecord record) {
        long keyHash = settings.ordered() ? record.keyHash() : 0;
        State state = record.defect().isPresent() ? State.DYING : State.WAITING;
        long dueMs = state == State.WAITING && record.dueMs() > wallMs ? record.dueMs() : 0;
        expireReplaced(lane, record.offset());
        totals.countCompacted(lane, record.offset());
        OpenTask task = addNew(lane, record.offset(), record.leaderEpoch(), keyHash, state, dueMs);
        record.defect().ifPresent(why -> explain(task, why));
        task.scheduledMs =
                record.dueMs() > record.appendTimeMs() + lane.delayMs(settings)
                        ? record.dueMs()
                        : 0;

        if (dueMs == 0 && (task.before == null || hasSpareRoomFor(record))) {
            keep(task, record);
        }
        list(task);
        return task;
    }

    /** Does the same for a reserved record that has not been read (Q17). */
    OpenTask openUnread(QueuePartitionState lane) {
        LogPosition cursor = lane.cursor().position();
        OpenTask task =
                addNew(
                        lane,
                        cursor.offset(),
                        cursor.leaderEpoch().orElseThrow(),
                        0,
                        State.WAITING,
                        0);
        list(task);
        return task;
    }

    /** Opens a task for a record that is not at the cursor: a scheduled one, or one with a skip. */
    void openAside(QueuePartitionState lane, StoredTask stored) {
        OpenTask task = new OpenTask(lane, stored);
        lane.pages.add(task);
        markChanged(lane);
        link(task);
        list(task);
    }

    /** Adds a task that has had no attempt, and moves the cursor past it. */
    private OpenTask addNew(
            QueuePartitionState lane,
            long offset,
            int epoch,
            long keyHash,
            State state,
            long dueMs) {
        OpenTask task =
                new OpenTask(
                        lane,
                        new StoredTask(
                                offset,
                                epoch,
                                keyHash,
                                state,
                                0,
                                0,
                                dueMs,
                                0,
                                Optional.empty(),
                                TaskGrant.NONE));
        lane.pages.add(task);
        lane.advance(new LogPosition(offset + 1, OptionalInt.of(epoch)));
        markChanged(lane);
        link(task);
        return task;
    }

    /** Takes a task from the log. Those of a lane must come in the order of their offsets. */
    void restore(QueuePartitionState lane, int page, StoredTask stored, long nowMs) {
        OpenTask task = new OpenTask(lane, stored);
        task.isPostponed |= task.pauseMs > settings.maxBackoffMs(); // no failure waits so long
        lane.pages.addTo(page, task);
        if (task.state == State.DYING) {
            explain(task, "unknown, because the queue's coordinator has changed");
        }
        if (task.state == State.LAPSED && task.attempts > task.losses) {
            // An attempt may still run. Its worker needs time to connect and to say so (Q14).
            task.dueMs = Math.max(task.dueMs, wallMs + WorkerRegistry.SEARCH_MS);
            task.pauseMs =
                    task.pauseMs == 0
                            ? task.dueMs - wallMs
                            : Math.max(task.pauseMs, WorkerRegistry.SEARCH_MS);
        }
        link(task);
        if (task.state == State.HELD) {
            attach(task, workers.missing(task.holder.orElseThrow(), nowMs), nowMs);
        }
        list(task);
        lists.limitPause(task, wallMs);
        if (task.state == State.HELD && task.before != null) {
            release(task); // the log has only a part of the write, so the task was never sent (Q7)
        }
    }

    /** Takes a task from a run, with which the log has it already (Q29). */
    void addHeld(
            QueuePartitionState lane,
            int page,
            StoredTask stored,
            WorkerSession worker,
            long sinceMs) {
        OpenTask task = new OpenTask(lane, stored);
        lane.pages.addTo(page, task);
        link(task);
        attach(task, worker, sinceMs);
    }

    private void link(OpenTask task) {
        QueuePartitionState lane = task.lane;
        charge(lane, 1);
        lane.open.put(task.offset, task);
        task.before = task.keyHash == 0 ? null : lane.lastOfKey.put(task.keyHash, task);
        if (task.before != null) {
            task.before.after = task;
        }
    }

    /** Removes a task whose work is done. */
    void succeed(OpenTask task) {
        endings.put(task.lane.partition, task.offset, TaskStatus.State.DONE);
        if (task.lane.isOfDeadTopic()) {
            RedrivenJobs.onDone(this, task);
        }
        finish(task);
    }

    /** Removes a task, and frees its key. */
    private void finish(OpenTask task) {
        QueuePartitionState lane = task.lane;
        detach(task);
        explain(task, "");
        charge(lane, -1);
        lane.open.remove(task.offset);
        lane.pages.remove(task);
        markChanged(lane);
        if (task.before != null) {
            task.before.after = task.after;
        }
        if (task.after != null) {
            task.after.before = task.before;
            list(task.after);
        } else if (task.keyHash != 0) {
            lane.lastOfKey.compute(task.keyHash, (key, last) -> task.before);
        }
    }

    /** Removes tasks, and notifies the workers that hold one. */
    void drop(Collection<OpenTask> tasks) {
        for (OpenTask task : List.copyOf(tasks)) {
            if (task.state == State.HELD) {
                workers.announceLoss(task);
            }
            finish(task);
        }
    }

    /**
     * Removes the tasks and scheduled jobs between two offsets, whose records are gone, and counts
     * them (Q12).
     */
    void expire(QueuePartitionState lane, long from, long until) {
        expire(lane.open.subMap(from, until).values());
        expireScheduled(lane, from, until);
    }

    void expireScheduled(QueuePartitionState lane, long from, long until) {
        lane.schedule.offsets(from, until).forEach(offset -> noteDropped(lane, offset));
        totals.countExpired(lane.schedule.remove(from, until));
        markChanged(lane);
    }

    /**
     * Removes a lane's tasks and scheduled jobs from an offset on. Those ahead of its cursor are
     * unread again.
     */
    void dropFrom(QueuePartitionState lane, long offset) {
        lane.open.tailMap(offset).keySet().forEach(lane.skips::revoke);
        lane.open.tailMap(offset).values().forEach(workers::keepKeyDuringAttempt);
        drop(lane.open.tailMap(offset).values());
        lane.schedule.remove(offset, Long.MAX_VALUE);
    }

    /** Removes tasks whose records are gone, and counts them (Q12). */
    void expire(Collection<OpenTask> tasks) {
        totals.countExpired(tasks.size());
        tasks.forEach(task -> noteDropped(task.lane, task.offset));
        drop(tasks);
    }

    private void noteDropped(QueuePartitionState lane, long offset) {
        endings.put(
                lane.partition,
                offset,
                lane.isOfDeadTopic() ? TaskStatus.State.UNKNOWN : TaskStatus.State.DROPPED);
    }

    /** Notes that the open and scheduled jobs between two offsets are not done. */
    void noteUnfinished(QueuePartitionState lane, long from, long until) {
        if (from < until) {
            lane.open.subMap(from, until).keySet().forEach(offset -> noteDropped(lane, offset));
            lane.schedule.offsets(from, until).forEach(offset -> noteDropped(lane, offset));
        }
    }

    /** Notes the endings of the unfinished jobs that a reset is about to drop (Q25). */
    void beforeReset(QueuePartitionState lane, LogPosition target) {
        long until = target.offset();
        if (lane.isOfDeadTopic()) {
            if (lane.unfinishedOffset() < until) {
                endings.forgetBelow(lane.partition, until);
            }
            return;
        }
        if (!lane.isKnownToContinueTo(target)) {
            // Even finished offsets may have other records by now (Q12).
            endings.forgetBelow(lane.partition, Math.min(lane.offset(), until));
            endings.limitReplay(lane.partition, 0);
        }
        endings.limitReplay(lane.partition, until);
        long noted = endings.replayedBelow(lane.partition);
        endings.putAll(
                lane.partition,
                Math.max(lane.offset(), noted),
                until,
                TaskStatus.State.DROPPED,
                lane.skips::has);
        noteUnfinished(lane, noted, until);
    }

    // Attempts

    /** Returns the next task whose record is in memory, or null. A worker gets one suspect (Q6). */
    OpenTask nextFor(WorkerSession worker) {
        return lists.nextReady(worker.suspects == 0);
    }

    /** Returns the number of tasks that any worker could get now. */
    int readyCount() {
        return lists.readyCount();
    }

    boolean isReady(OpenTask task) {
        return lists.isReady(task);
    }

    int readySuspectCount() {
        return lists.readySuspectCount();
    }

    /** Begins an attempt (Q2). */
    void hold(OpenTask task, WorkerSession worker, TaskGrant grant, long nowMs) {
        detach(task);
        task.state = State.HELD;
        task.attempts++;
        task.dueMs = 0;
        task.holder = worker.holder;
        task.lane.onHeld(grant);
        renew(task, grant);
        attach(task, worker, nowMs);
        store(task);
    }

    private static void renew(OpenTask task, TaskGrant grant) {
        task.firstGrant = task.grant.equals(TaskGrant.NONE) ? grant : task.firstGrant;
        task.grant = grant;
    }

    /** Lets a held task count as done when its attempt ends, in whichever way. */
    void endWithAttempt(OpenTask task) {
        task.hasSucceeded = true;
    }

    private void attach(OpenTask task, WorkerSession worker, long nowMs) {
        task.holder = worker.holder;
        task.heldSinceMs = nowMs;
        worker.held.put(task.grant, task);
        worker.suspects += task.isSuspect() ? 1 : 0;
        worker.heldAfterALoss += task.losses > 0 ? 1 : 0;
    }

    /** Takes a task out of its list and from its worker, and drops its record. */
    private void detach(OpenTask task) {
        TaskLists.remove(task);
        keep(task, null);
        task.inTransit = false;
        task.isWithheld = false;
        if (task.state == State.HELD) {
            WorkerSession worker = workers.holderOf(task);
            worker.held.remove(task.grant);
            worker.suspects -= task.isSuspect() ? 1 : 0;
            worker.heldAfterALoss -= task.losses > 0 ? 1 : 0;
        }
    }

    /** Ends an attempt that has failed. The next one waits for {@code delayMs}, or the back-off. */
    void retry(OpenTask task, String error, OptionalLong delayMs) {
        detach(task);
        if (workers.holderOf(task).stopped) {
            task.losses++; // it may be what ends the worker, as with a failed output (Q6)
        }
        afterFailure(task, State.WAITING, error, delayMs);
    }

    /** Ends an attempt that has taken too long (Q3). */
    void timeOut(OpenTask task) {
        workers.announceLoss(task);
        detach(task);
        afterFailure(
                task,
                State.LAPSED,
                "the worker did not answer within the queue's timeout",
                OptionalLong.empty());
    }

    /** Ends an attempt that its taker has not settled in time (Q30). */
    void endHold(OpenTask task) {
        detach(task);
        afterFailure(
                task, State.LAPSED, "its hold ended before it was settled", OptionalLong.empty());
    }

    /** Ends an attempt whose worker has disappeared. Only a suspect waits for the back-off (Q6). */
    void orphan(OpenTask task) {
        detach(task);
        task.losses++;
        afterFailure(
                task,
                State.LAPSED,
                "the worker disappeared",
                task.isSuspect() ? OptionalLong.empty() : OptionalLong.of(0));
    }

    /** Counts an attempt that cannot be delivered. */
    void refuse(OpenTask task, TaskGrant grant, String error) {
        detach(task);
        task.attempts++;
        renew(task, grant);
        afterFailure(task, State.LAPSED, error, OptionalLong.empty());
    }

    /** Lets a task wait for its lost attempts, until {@link #admit} or {@link #refuse} (Q14). */
    void withhold(OpenTask task, long nowMs) {
        detach(task);
        task.state = State.LAPSED; // so that a new coordinator waits too
        task.isWithheld = true;
        task.heldSinceMs = nowMs;
        store(task);
    }

    List<OpenTask> withheld() {
        return lists.withheld();
    }

    /** Lets a withheld task wait for a worker again. */
    void admit(OpenTask task) {
        detach(task);
        list(task);
    }

    private void afterFailure(OpenTask task, State state, String error, OptionalLong delayMs) {
        task.isPostponed = false;
        if (settings.allowsMoreThan(task.attempts)) {
            task.state = state;
            explainIfRoom(task, error);
            pause(task, delayMs);
            store(task);
        } else {
            die(task, error);
        }
    }

    private void pause(OpenTask task, OptionalLong delayMs) {
        task.pauseMs = delayMs.orElseGet(() -> settings.backoffMs(task.attempts, task.offset));
        task.dueMs = task.pauseMs == 0 ? 0 : wallMs + task.pauseMs;
    }

    /** Makes a delayed task due now. */
    void hasten(OpenTask task) {
        detach(task);
        task.dueMs = 0;
        task.scheduledMs = Math.min(task.scheduledMs, wallMs);
        store(task);
    }

    /** Ends an attempt that does not count. */
    void release(OpenTask task) {
        postpone(task, task.error, OptionalLong.of(0));
    }

    /** Does the same, and lets the next attempt wait for {@code delayMs}, or the back-off. */
    void postpone(OpenTask task, String cause, OptionalLong delayMs) {
        detach(task);
        explainIfRoom(task, cause);
        task.state = State.WAITING;
        task.isPostponed = true;
        pause(task, delayMs);
        task.attempts--;
        store(task);
    }

    private void store(OpenTask task) {
        if (task.hasSucceeded) {
            succeed(task);
            return;
        }
        markChanged(task);
        list(task);
    }

    /** Lets the next write have the page of a task. */
    void markChanged(OpenTask task) {
        task.lane.pages.markChanged(task.page);
        markChanged(task.lane);
    }

    // Dead letters (Q10)

    void reject(OpenTask task, String error) {
        detach(task);
        die(task, error);
    }

    private void die(OpenTask task, String error) {
        task.state = State.DYING;
        task.dueMs = 0;
        explain(task, error);
        store(task);
    }

    private void explainIfRoom(OpenTask task, String error) {
        explain(task, memory.tasks().mayGrowBy(1) ? error : ""); // Q24
    }

    private void explain(OpenTask task, String error) {
        memory.tasks().add(2L * (error.length() - task.error.length()));
        task.error = error;
    }

    /**
     * Returns dead letters whose records are in memory, up to {@code maxBytes} but at least one.
     */
    List<PendingDeadLetter> takeDeadLetters(long maxBytes) {
        List<PendingDeadLetter> letters = new ArrayList<>();
        for (long bytes = 0; bytes < maxBytes && lists.hasDeadLetter(); ) {
            OpenTask task = lists.nextDeadLetter();
            letters.add(new PendingDeadLetter(task.id(), task.record, task.attempts, task.error));
            bytes += task.record.heapBytes();
            detach(task);
            task.inTransit = true;
        }
        return letters;
    }

    void onBuried(OpenTask task) {
        totals.countDead();
        endings.put(task.lane.partition, task.offset, TaskStatus.State.UNKNOWN);
        finish(task);
    }

    void buryAgain(OpenTask task, long pauseMs) {
        detach(task);
        pause(task, OptionalLong.of(pauseMs));
        list(task);
    }

    // Records

    /** Sets whether the record of a held task must be read, to send it again (Q4). */
    void resend(OpenTask task, boolean wanted) {
        task.inTransit = wanted;
        if (!wanted) {
            keep(task, null);
        }
        list(task);
    }

    /** Gives a task its record, or with null takes it away. */
    void load(OpenTask task, TaskRecord record) {
        keep(task, record);
        list(task);
    }

    /** Returns whether a record may stay in memory although its task waits for its key. */
    boolean hasSpareRoomFor(TaskRecord record) {
        return memory.records().hasRoomFor(record.heapBytes() + SPARE_BYTES);
    }

    /** Drops the records of all tasks. */
    void unloadAll() {
        lanes.values().forEach(lane -> lane.open.values().forEach(task -> load(task, null)));
    }

    private void keep(OpenTask task, TaskRecord record) {
        memory.records()
                .add(
                        (record == null ? 0 : record.heapBytes())
                                - (task.record == null ? 0 : task.record.heapBytes()));
        task.record = record;
        if (record != null && task.lane.isOfDeadTopic()) {
            task.wasRead = true;
            task.origin = record.content().originIn(settings.topic());
        }
    }

    private void list(OpenTask task) {
        lists.place(task, wallMs);
    }
}
