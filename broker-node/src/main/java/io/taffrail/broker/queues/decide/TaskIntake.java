// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Holds the records that a queue has read ahead of its cursors, and decides which of them become
 * open tasks (Q1, Q8). The partitions take turns, so that none starves.
 */
final class TaskIntake {
    private final TaskTable table;
    private final TaskRuns runs;
    private final TaskSchedulingDecisions scheduling;
    private final WorkerRegistry workers;
    private final QueueMemory.Account memory;

    /** Supply of each lane, in the order of their turns. */
    private final Map<PartitionId, QueueReadAhead> supplies = new LinkedHashMap<>();

    /** Supplies that have records, in the order of their turns. */
    private final Set<QueueReadAhead> stocked = new LinkedHashSet<>();

    TaskIntake(
            TaskTable table,
            TaskRuns runs,
            TaskSchedulingDecisions scheduling,
            WorkerRegistry workers,
            QueueMemory.Account memory) {
        this.table = table;
        this.runs = runs;
        this.scheduling = scheduling;
        this.workers = workers;
        this.memory = memory;
    }

    /** Begins to read a lane from its cursor, and ignores the reads in progress. */
    void begin(QueuePartitionState lane) {
        end(lane);
        supplies.put(lane.partition, new QueueReadAhead(lane, memory));
    }

    void end(QueuePartitionState lane) {
        Optional.ofNullable(supplies.remove(lane.partition)).ifPresent(this::restart);
    }

    /** Drops a lane's records, so that its next read begins at the cursor. */
    void restart(QueueReadAhead supply) {
        supply.restart();
        stocked.remove(supply);
    }

    /** Drops all records, because no worker is left. */
    void rest() {
        List.copyOf(stocked).forEach(this::restart);
        table.unloadAll();
    }

    Optional<LogFailure> failure() {
        return supplies.values().stream().flatMap(supply -> supply.failure.stream()).findFirst();
    }

    // New tasks

    boolean hasBacklog() {
        return stocked.stream().anyMatch(supply -> supply.size() > OpenTaskPages.TASKS);
    }

    /**
     * Lets the cursors pass the skipped and scheduled records that they could not pass when these
     * were read.
     */
    void passOn() {
        for (QueueReadAhead next = nextToPass(); next != null; next = nextToPass()) {
            afterChange(next);
        }
    }

    private QueueReadAhead nextToPass() {
        for (QueueReadAhead supply : stocked) {
            if (scheduling.mayPass(supply.lane, supply.first())) {
                return supply;
            }
        }
        return null;
    }

    /** Returns whether a cursor waits for memory to mark a record. */
    boolean awaitsMemory() {
        return !table.hasRoomBesideTasks()
                && supplies.values().stream()
                        .anyMatch(supply -> unmarkedDueMs(supply) > table.wallMs());
    }

    private long unmarkedDueMs(QueueReadAhead supply) {
        TaskRecord first = supply.first();
        return first != null && scheduling.isScheduled(supply.lane, first)
                ? first.dueMs()
                : supply.unmarkedDueMs;
    }

    boolean canOpenNext() {
        return nextLane().isPresent();
    }

    /** Returns the number of records in memory that have a place. Some may not be due. */
    long openableCount() {
        return countWithPlaces(QueueReadAhead::size);
    }

    /** Does the same, and adds the offsets that the next reads of these lanes will bring. */
    long expectedCount() {
        return countWithPlaces(QueueReadAhead::backlog);
    }

    private long countWithPlaces(ToLongFunction<QueueReadAhead> records) {
        long maxOpen = table.settings().maxOpen();
        return stocked.stream()
                .filter(supply -> !isBlocked(supply))
                .mapToLong(supply ->
                        Math.min(records.applyAsLong(supply), maxOpen - supply.lane.takenPlaces()))
                .sum();
    }

    /** Returns the next lane that has a record and a place for it. */
    Optional<QueuePartitionState> nextLane() {
        for (QueueReadAhead supply : stocked) {
            if (!isBlocked(supply)) {
                return Optional.of(supply.lane);
            }
        }
        return Optional.empty();
    }

    /** Opens one task, in that lane. */
    Optional<OpenTask> openNext() {
        return nextLane().map(this::open);
    }

    /**
     * Returns the records at a lane's cursor that may form a run (Q29). They follow each other, and
     * no rule but those of a plain first attempt applies to them.
     */
    List<TaskRecord> plainRecords(QueuePartitionState lane, int maxCount) {
        TaskQueueSettings settings = table.settings();
        if (settings.ordered()
                || settings.delayMs() > 0
                || lane.isOfDeadTopic()
                || !lane.skips.isEmpty()) {
            return List.of();
        }
        QueueReadAhead supply = supplies.get(lane.partition);
        TaskRecord first = supply.first();
        int count = Math.min(maxCount, settings.maxOpen() - lane.takenPlaces());
        List<TaskRecord> records = new ArrayList<>(Math.min(count, supply.size()));
        for (TaskRecord record : supply.records()) {
            if (records.size() == count
                    || record.offset() != first.offset() + records.size()
                    || record.leaderEpoch() != first.leaderEpoch()
                    || record.dueMs() != 0
                    || record.defect().isPresent()
                    || workers.hasCopyOf(lane.partition, record.offset())) {
                break;
            }
            records.add(record);
        }
        return table.hasPlaces(lane, records.size()) ? records : List.of();
    }

    /** Gives a worker the first of those records, as a run. */
    void openRun(
            QueuePartitionState lane,
            List<TaskRecord> records,
            WorkerSession worker,
            TaskGrant grant,
            long nowMs) {
        QueueReadAhead supply = supplies.get(lane.partition);
        stocked.remove(supply);
        for (int left = records.size(); left > 0; left--) {
            supply.take();
        }
        runs.begin(lane, records, worker, grant, nowMs);
        afterChange(supply);
    }

    /** Opens the task for the record at a lane's cursor, which must be in memory. */
    OpenTask open(QueuePartitionState lane) {
        QueueReadAhead supply = supplies.get(lane.partition);
        stocked.remove(supply);
        OpenTask task = table.open(lane, supply.take());
        afterChange(supply);
        return task;
    }

    /** Returns the record at a lane's cursor, or null if it is not in memory. */
    TaskRecord first(QueuePartitionState lane) {
        return table.has(lane) ? supplies.get(lane.partition).first() : null;
    }

    /** Returns whether the record that a lane's reservation is for is in memory. */
    boolean hasReservedRecord(QueuePartitionState lane) {
        TaskRecord record = first(lane);
        return record != null
                && lane.reservation()
                        .filter(own -> own.covers(lane.cursor().position(), record))
                        .isPresent();
    }

    private boolean isBlocked(QueueReadAhead supply) {
        return !table.hasPlace(supply.lane)
                || isDelayed(supply, supply.firstStamp())
                || scheduling.isScheduled(supply.lane, supply.first());
    }

    boolean isDelayed(QueueReadAhead supply, QueueReadAhead.Stamp record) {
        long delayMs = supply.lane.delayMs(table.settings());
        return delayMs > 0 && supply.ageMs(record, table.wallMs()) < delayMs;
    }

    /**
     * Lets the cursor pass offsets without records, such as those of aborted transactions, and
     * records that need no task.
     */
    void afterChange(QueueReadAhead supply) {
        while (supply.first() != null && scheduling.mayPass(supply.lane, supply.first())) {
            scheduling.pass(supply.lane, supply.take());
        }
        if (supply.first() != null) {
            stocked.add(supply);
            return;
        }
        stocked.remove(supply);
        if (!supply.end().equals(supply.lane.cursor().position())) {
            table.totals().countCompacted(supply.lane, supply.end().offset());
            supply.lane.advance(supply.end());
            table.markChanged(supply.lane);
        }
    }

    // For the reads

    /** Returns the supplies in the order in which they read. */
    Collection<QueueReadAhead> supplies() {
        return supplies.values();
    }

    /** Returns null for a lane that has ended. */
    QueueReadAhead supplyOf(PartitionId partition) {
        return supplies.get(partition);
    }

    /** Returns whether no lane has a record in memory. */
    boolean isEmpty() {
        return stocked.isEmpty();
    }

    void add(QueueReadAhead supply, TaskRecord record) {
        supply.add(record);
        if (supply.size() == 1) {
            stocked.add(supply);
        }
    }

    /** Lets the other lanes read first. */
    void readLast(QueueReadAhead supply) {
        supplies.put(supply.lane.partition, supplies.remove(supply.lane.partition));
    }

    /** Frees the memory of lanes that cannot go on, so that they starve no other. */
    void dropBlocked() {
        for (QueueReadAhead supply : List.copyOf(stocked)) {
            QueueReadAhead.Stamp first = supply.firstStamp();
            if (isBlocked(supply)) {
                long dueMs = unmarkedDueMs(supply);
                restart(supply);
                supply.unmarkedDueMs = dueMs;
                supply.delayed = Optional.of(first);
            }
        }
    }
}
