// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides which reads a queue begins: those of new records at its cursors, and those of the records
 * of open tasks (Q1, Q8).
 */
final class QueueReadPlanner {
    private final TaskTable table;
    private final TaskIntake feeding;
    private final WorkerRegistry workers;
    private final QueueMemory.Account memory;
    private long lastRead;

    QueueReadPlanner(
            TaskTable table,
            TaskIntake feeding,
            WorkerRegistry workers,
            QueueMemory.Account memory) {
        this.table = table;
        this.feeding = feeding;
        this.workers = workers;
        this.memory = memory;
    }

    /**
     * Returns the reads that must begin now.
     *
     * @param spareReads number of reads of tasks that may begin beside the first of each lane
     */
    List<QueueRead> takeReads(long nowMs, int spareReads) {
        int spareLeft = spareReads;
        boolean hasWorkers = !workers.all().isEmpty();
        if (!memory.hasRoomFor(1)) {
            feeding.dropBlocked();
        }
        List<QueueRead> reads = new ArrayList<>();
        long readingLanes =
                feeding.supplies().stream()
                        .filter(each -> each.end().offset() < each.lane.limit())
                        .count();
        for (QueueReadAhead supply : feeding.supplies()) {
            supply.marksAlone = !hasWorkers && (supply.marksAlone || hidesDueJobs(supply));
            if (nowMs >= supply.pausedUntilMs) {
                if (supply.readOfCursor.isEmpty()
                        && (supply.doubt.isPresent()
                                || ((hasWorkers || supply.marksAlone) && readsOn(supply)))) {
                    supply.readOfCursor =
                            Optional.of(
                                    new QueueRead(
                                            ++lastRead,
                                            supply.lane.partition,
                                            supply.end(),
                                            true,
                                            supply.nextReadRecords(readingLanes)));
                    reads.add(supply.readOfCursor.get());
                }
                if (supply.readsOfTasks.isEmpty()) {
                    readTasks(supply, hasWorkers, reads);
                }
                while (spareLeft > 0
                        && mayReadBeside(supply)
                        && readTasks(supply, hasWorkers, reads)) {
                    spareLeft--;
                }
                if (supply.readOfCursor.isEmpty() && supply.readsOfTasks.isEmpty()) {
                    supply.failure = Optional.empty(); // no read follows that could withdraw it
                }
            }
        }
        return reads;
    }

    /**
     * Returns whether the census has only scheduled jobs, so that the records after it would count
     * as due.
     */
    private boolean hidesDueJobs(QueueReadAhead supply) {
        return supply.lane.offset() != supply.stoppedAloneAt
                && supply.lane.isCensusFullOfJobsAfter(table.wallMs());
    }

    private boolean readsOn(QueueReadAhead supply) {
        return supply.needsMore(feeding.supplies().size())
                && (supply.unmarkedDueMs <= table.wallMs() || table.hasRoomBesideTasks())
                && table.hasPlace(supply.lane)
                && supply.delayed.filter(record -> feeding.isDelayed(supply, record)).isEmpty()
                && (memory.hasRoomFor(1) || (feeding.isEmpty() && table.readyCount() == 0));
    }

    private boolean mayReadBeside(QueueReadAhead supply) {
        return !supply.readsOfTasks.isEmpty()
                && supply.readsOfTasks.hasRoom()
                && supply.failure.isEmpty()
                && memory.hasRoomFor(1);
    }

    /** Adds the next read for a lane's open tasks. Returns false if none is wanted. */
    private boolean readTasks(QueueReadAhead supply, boolean hasWorkers, List<QueueRead> reads) {
        if (supply.doubt.isPresent()) {
            return false;
        }
        Optional<OpenTask> first = supply.readsOfTasks.nextNeeded();
        if (first.isEmpty() && hasWorkers && (memory.hasRoomFor(1) || table.readyCount() == 0)) {
            first = supply.readsOfTasks.nextUnloaded();
        }
        first.ifPresent(task ->
                reads.add(supply.readsOfTasks.begin(++lastRead, task, table.settings().ordered())));
        return first.isPresent();
    }
}
