// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.model.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Tracks the reads that load the records of one queue partition's open tasks, and chooses the next
 * read. Scattered tasks are read side by side. One after the other, each would also get a write and
 * a delivery of its own, so a busy broker could never catch up.
 */
final class TaskReads {
    /** Most reads of a lane at a time. */
    static final int MAX_AT_ONCE = 16;

    /**
     * Largest distance between tasks that share a read. More records cost more than another read.
     */
    private static final int MAX_GAP = 100;

    private final QueuePartitionState lane;
    private final List<QueueRead> running = new ArrayList<>();
    private long lastOffset = -1;

    TaskReads(QueuePartitionState lane) {
        this.lane = lane;
    }

    boolean isEmpty() {
        return running.isEmpty();
    }

    /**
     * Returns whether another read may begin. One of many records runs alone, because it is large.
     */
    boolean hasRoom() {
        return running.size() < MAX_AT_ONCE
                && running.stream().allMatch(read -> read.maxRecords() <= MAX_GAP);
    }

    /** Returns the first task whose record is needed for a dead letter or a resend. */
    Optional<OpenTask> nextNeeded() {
        return lane.needed.isEmpty() ? Optional.empty() : firstUncovered(lane.needed.stream());
    }

    /**
     * Returns the next task for a worker. Goes round, so that jobs at low offsets starve no others.
     */
    Optional<OpenTask> nextUnloaded() {
        if (lane.unloaded.isEmpty()) {
            return Optional.empty();
        }
        OpenTask last = new OpenTask(lane, StoredTask.untried(lastOffset, 0, 0, 0));
        Optional<OpenTask> next =
                firstUncovered(lane.unloaded.tailSet(last, false).stream())
                        .or(() -> firstUncovered(lane.unloaded.stream()));
        next.ifPresent(task -> lastOffset = task.offset);
        return next;
    }

    private Optional<OpenTask> firstUncovered(Stream<OpenTask> tasks) {
        return tasks.filter(task -> running.stream().noneMatch(read -> covers(read, task)))
                .findFirst();
    }

    private static boolean covers(QueueRead read, OpenTask task) {
        return task.offset >= read.from().offset()
                && task.offset - read.from().offset() < read.maxRecords();
    }

    /**
     * Begins the read of a task and of its neighbours that wait for their records.
     *
     * @param isOrdered whether to include those that wait for their keys
     */
    QueueRead begin(long number, OpenTask first, boolean isOrdered) {
        long last = first.offset;
        for (OpenTask task :
                lane.open.subMap(first.offset, first.offset + QueueRead.MAX_RECORDS).values()) {
            if (task.offset - last > MAX_GAP) {
                break;
            }
            if (isOrdered || lane.needed.contains(task) || lane.unloaded.contains(task)) {
                last = task.offset;
            }
        }
        QueueRead read =
                new QueueRead(
                        number,
                        lane.partition,
                        new LogPosition(first.offset, OptionalInt.empty()),
                        false,
                        (int) (last - first.offset + 1));
        running.add(read);
        return read;
    }

    /** Ends a read. Returns false if it was given up. */
    boolean end(QueueRead read) {
        return running.remove(read);
    }

    /** Gives up all reads, whose answers then count for nothing. */
    void clear() {
        running.clear();
    }
}
