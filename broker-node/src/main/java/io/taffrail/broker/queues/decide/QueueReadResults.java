// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.queues.decide.StoredTask.State;
import io.taffrail.model.LogPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Decides what the result of a read means for a queue: which records stay in memory, and which
 * tasks end because their records were deleted or replaced (Q8, Q12).
 */
final class QueueReadResults {
    private static final long PAUSE_MS = 250;

    private final TaskTable table;
    private final TaskRuns runs;
    private final TaskIntake feeding;
    private final WorkerRegistry workers;
    private final QueueMemory.Account memory;

    QueueReadResults(
            TaskTable table,
            TaskRuns runs,
            TaskIntake feeding,
            WorkerRegistry workers,
            QueueMemory.Account memory) {
        this.table = table;
        this.runs = runs;
        this.feeding = feeding;
        this.workers = workers;
        this.memory = memory;
    }

    void onRead(QueueRead read, QueueRead.Result result, long nowMs) {
        QueueReadAhead supply = feeding.supplyOf(read.partition());
        if (supply == null || !supply.takeAnswerOf(read)) {
            return; // the cursor was moved meanwhile
        }
        supply.failure = Optional.empty();
        if (result instanceof QueueRead.Failed failed) {
            supply.failure = Optional.of(failed.failure());
            supply.pausedUntilMs = nowMs + supply.nextPauseMs;
            supply.nextPauseMs = PAUSE_MS;
            return;
        }
        supply.nextPauseMs = 0;
        if (result instanceof QueueRead.Deleted deleted) {
            onLogStart(supply.lane, deleted.logStartOffset());
        } else if (!read.ofCursor()) {
            onTasksRead(supply, read, result, nowMs);
        } else if (result instanceof QueueRead.Truncated truncated) {
            truncate(supply, truncated.diverging());
        } else if (supply.doubt.isPresent()) {
            endDoubt(supply, supply.doubt.get());
        } else if (!workers.all().isEmpty()) {
            stock(supply, read.from(), (QueueRead.Records) result, nowMs);
        } else if (supply.marksAlone) {
            mark(supply, read.from(), (QueueRead.Records) result, nowMs);
        }
    }

    /**
     * Passes the scheduled records of a read, and keeps no other, because no worker would take it.
     */
    private void mark(QueueReadAhead supply, LogPosition from, QueueRead.Records read, long nowMs) {
        stock(supply, from, read, nowMs);
        if (supply.first() != null) {
            feeding.restart(supply);
            supply.stoppedAloneAt = supply.lane.offset();
        }
        supply.marksAlone =
                supply.lane.offset() != from.offset()
                        && supply.lane.offset() != supply.stoppedAloneAt;
    }

    /** Keeps as many records as fit. A queue without any keeps one, so that it always goes on. */
    private void stock(
            QueueReadAhead supply, LogPosition from, QueueRead.Records read, long nowMs) {
        if (!read.records().isEmpty() && !memory.hasRoomFor(read.records().get(0).heapBytes())) {
            feeding.dropBlocked();
        }
        if (!supply.end().equals(from)) {
            return; // this lane is blocked too
        }
        // Aborted records may go on, and must not count as a backlog of tasks.
        boolean hasGaps = read.records().size() < read.next().offset() - from.offset();
        supply.knownEndOffset = hasGaps ? 0 : read.endOffset();
        supply.seenEndOffset = read.endOffset();
        int kept = 0;
        boolean isInReplay = from.offset() < table.endings().replayedBelow(supply.lane.partition);
        for (TaskRecord record : read.records()) {
            if (record.offset() >= supply.lane.limit()
                    || !(memory.hasRoomFor(record.heapBytes()) || feeding.isEmpty())) {
                break;
            }
            if (isInReplay) {
                table.endings()
                        .onRecord(supply.lane.partition, record.offset(), record.leaderEpoch());
            }
            feeding.add(supply, supply.lane.skips.delayed(record));
            kept++;
        }
        if (kept > 0) {
            supply.skipTo(read.records().get(kept - 1).next());
            feeding.readLast(supply);
        }
        long firstLeft =
                kept < read.records().size()
                        ? read.records().get(kept).offset()
                        : read.next().offset();
        if (kept == read.records().size() && firstLeft <= supply.lane.limit()) {
            supply.skipTo(read.next());
        } else if (firstLeft >= supply.lane.limit()
                && supply.end().offset() < supply.lane.limit()) {
            supply.skipTo(new LogPosition(supply.lane.limit(), OptionalInt.empty()));
        } else if (kept == 0) {
            supply.pausedUntilMs = nowMs + PAUSE_MS;
        }
        feeding.afterChange(supply);
    }

    private void onTasksRead(
            QueueReadAhead supply, QueueRead read, QueueRead.Result result, long nowMs) {
        if (!(result instanceof QueueRead.Records found)) {
            doubt(supply, read.from().offset(), true);
            return;
        }
        long endOffset = Math.max(read.from().offset(), found.next().offset());

        Map<Long, TaskRecord> records = new HashMap<>();
        found.records().forEach(record -> records.put(record.offset(), record));
        boolean isFirst = true;
        for (OpenTask task : supply.lane.open.subMap(read.from().offset(), endOffset).values()) {
            TaskRecord record = records.get(task.offset);
            boolean isNeeded = supply.lane.needed.contains(task);
            if (!isNeeded && !supply.lane.unloaded.contains(task)) {
                keepForLater(task, record);
                continue;
            }
            if (record == null || record.leaderEpoch() != task.leaderEpoch) {
                doubt(supply, task.offset, record != null);
                return;
            }
            if (memory.hasRoomFor(record.heapBytes())
                    || (isFirst && (isNeeded || table.readyCount() == 0))) {
                table.load(task, record);
            }
            isFirst = false;
        }
        OpenTask asked = supply.lane.open.get(read.from().offset());
        if (asked != null
                && (supply.lane.needed.contains(asked) || supply.lane.unloaded.contains(asked))) {
            supply.pausedUntilMs = nowMs + PAUSE_MS; // the same read would follow at once
        }
    }

    /** Saves a task behind its key another read. */
    private void keepForLater(OpenTask task, TaskRecord record) {
        if (task.before != null
                && task.state == State.WAITING
                && task.dueMs == 0
                && record != null
                && record.leaderEpoch() == task.leaderEpoch
                && table.hasSpareRoomFor(record)) {
            table.load(task, record);
        }
    }

    // Records that are gone (Q12)

    /** Takes the log start that the partition's leader reports. A held task may still be done. */
    void onLogStart(QueuePartitionState lane, long offset) {
        table.endings()
                .forgetBelow(
                        lane.partition,
                        lane.isOfDeadTopic() ? offset : offset - TaskOutcomeHistory.REACH);
        if (lane.takesLetters()) {
            table.links().forgetBelow(offset);
        }
        table.expire(
                lane.open.headMap(offset).values().stream()
                        .filter(task -> task.state == State.HELD ? task.inTransit : !task.inTransit)
                        .toList());
        table.expireScheduled(lane, 0, offset);

        if (offset > lane.offset()) {
            table.totals().countDeleted(lane, offset);
            table.totals().noteGone(lane, offset);
            lane.advance(new LogPosition(offset, OptionalInt.empty()));
            table.markChanged(lane);
            feeding.restart(feeding.supplyOf(lane.partition));
        }
    }

    /** Asks about the cursor first, because the log may diverge below the task. */
    private void doubt(QueueReadAhead supply, long offset, boolean isReplaced) {
        supply.doubt = Optional.of(new QueueReadAhead.Doubt(offset, isReplaced));
        supply.readsOfTasks.clear();
        feeding.restart(supply);
    }

    /** Decides about a task although the cursor's position is in the log. */
    private void endDoubt(QueueReadAhead supply, QueueReadAhead.Doubt doubt) {
        if (doubt.isReplaced() && doubt.offset() < supply.lane.offset()) {
            truncate(supply, new LogPosition(doubt.offset(), OptionalInt.empty()));
        } else {
            table.expire(supply.lane.open.subMap(doubt.offset(), doubt.offset() + 1).values());
            supply.doubt = Optional.empty();
        }
    }

    /**
     * Begins again where the logs diverge. Tasks of an epoch that the log lacks show an earlier
     * place.
     */
    private void truncate(QueueReadAhead supply, LogPosition diverging) {
        QueuePartitionState lane = supply.lane;
        runs.expandAll();
        lane.forgetCensus();
        int epoch = diverging.leaderEpoch().orElse(Integer.MAX_VALUE);
        long offset =
                lane.open.headMap(lane.offset()).values().stream()
                        .filter(task -> task.leaderEpoch > epoch)
                        .mapToLong(task -> task.offset)
                        .reduce(
                                Math.min(diverging.offset(), lane.schedule.firstOffsetAfter(epoch)),
                                Math::min);
        if (offset >= lane.offset()) { // only records that were read ahead may be gone
            if (lane.cursor().position().isAfter(diverging)) {
                lane.advance(
                        new LogPosition(
                                lane.offset(), OptionalInt.empty())); // the log lacks its epoch
            }
        } else {
            table.expire(lane, offset, lane.offset());
            table.endings().limitReplay(lane.partition, offset);
            lane.rewind(
                    lane.cursor().generation(),
                    offset == diverging.offset()
                            ? diverging
                            : new LogPosition(offset, OptionalInt.empty()));
        }
        table.markChanged(lane);
        feeding.begin(lane);
    }
}
