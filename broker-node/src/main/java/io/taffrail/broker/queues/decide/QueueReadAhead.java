// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.model.ClockTolerance;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Buffers the records that a queue has read ahead of its cursor in one partition, and tracks that
 * partition's reads in progress.
 */
final class QueueReadAhead {
    /** Size of the records in memory from which the next read waits. */
    private static final long AHEAD_BYTES = 1 << 20;

    /** The same while memory is plentiful. A larger stock makes fewer and larger deliveries. */
    private static final long FAR_AHEAD_BYTES = 4 << 20;

    /** Memory that the records of an ordinary read usually take. */
    private static final long READ_HEAP_BYTES = 1_280 << 10;

    /** Limit for {@link QueueRead#sizeFactor}, with which a response stays below 4 MiB. */
    private static final int MAX_READ_FACTOR = 3;

    /**
     * Open task whose record was not where it had been.
     *
     * @param isReplaced whether the offset has another record, or the log ends below it
     */
    record Doubt(long offset, boolean isReplaced) {}

    /** What decides how long a record has waited. */
    record Stamp(long offset, long appendTimeMs) {}

    final QueuePartitionState lane;
    private final QueueMemory.Account memory;
    private final Deque<TaskRecord> ahead = new ArrayDeque<>();
    private long aheadBytes;
    private int scheduled; // records in memory that have a due time
    private LogPosition end;

    /** End of the partition at the last read of the cursor, or 0 if that had gaps. */
    long knownEndOffset;

    Optional<QueueRead> readOfCursor = Optional.empty();
    final TaskReads readsOfTasks;
    Optional<Doubt> doubt = Optional.empty();
    Optional<LogFailure> failure = Optional.empty();

    /** Time before which no read begins after a failure, by the coordinator's own clock. */
    long pausedUntilMs = Long.MIN_VALUE;

    /** Pause after the next failure. The first has none, because most come from a new leader. */
    long nextPauseMs;

    /** Record at the cursor, if that was dropped while it was delayed. */
    Optional<Stamp> delayed = Optional.empty();

    /**
     * Due time of the record at the cursor, if that was dropped while it had no memory for its
     * mark, or 0.
     */
    long unmarkedDueMs;

    /** Whether the cursor passes scheduled records although no worker is connected (Q18). */
    boolean marksAlone;

    /** Offset of the last record that it could not pass then. */
    long stoppedAloneAt = -1;

    /** End of the partition at the last read of the cursor. */
    long seenEndOffset;

    /** Offset below which all records existed at {@link #existedAtMs}. */
    private long existedBelow;

    private long existedAtMs;

    QueueReadAhead(QueuePartitionState lane, QueueMemory.Account memory) {
        this.lane = lane;
        this.readsOfTasks = new TaskReads(lane);
        this.memory = memory;
        this.end = lane.cursor().position();
    }

    /** Returns the record at the cursor, or null if it is not in memory. */
    TaskRecord first() {
        return ahead.peekFirst();
    }

    Stamp firstStamp() {
        return new Stamp(first().offset(), first().appendTimeMs());
    }

    /** Returns the records in memory, from the cursor on. */
    Iterable<TaskRecord> records() {
        return ahead;
    }

    /** Returns the number of records in memory. */
    int size() {
        return ahead.size();
    }

    /** Ends a read. Returns false if it was given up. */
    boolean takeAnswerOf(QueueRead read) {
        if (readOfCursor.equals(Optional.of(read))) {
            readOfCursor = Optional.empty();
            return true;
        }
        return readsOfTasks.end(read);
    }

    /** Returns the position of the next read. */
    LogPosition end() {
        return end;
    }

    /** Returns whether to read on. Leaves room for a read of each of so many lanes. */
    boolean needsMore(int lanes) {
        boolean isPlentiful = memory.hasRoomFor(2 * AHEAD_BYTES * lanes);
        return aheadBytes < (isPlentiful ? FAR_AHEAD_BYTES : AHEAD_BYTES)
                && end.offset() < lane.limit();
    }

    /**
     * Returns the limit for the records of the next read. It is higher while so many lanes could
     * all keep that much, because each read costs a call to the partition's leader.
     */
    int nextReadRecords(long lanes) {
        int factor = MAX_READ_FACTOR;
        while (factor > 1 && !memory.hasRoomFor(factor * lanes * READ_HEAP_BYTES)) {
            factor--;
        }
        return factor * QueueRead.MAX_RECORDS;
    }

    /** Returns the number of records and known offsets before the first scheduled job. */
    long backlog() {
        if (scheduled > 0) {
            return ahead.stream().takeWhile(record -> record.dueMs() == 0).count();
        }
        return size() + Math.max(0, Math.min(knownEndOffset, lane.limit()) - end.offset());
    }

    /** Adds a record. The caller then notes with {@link #skipTo} where the next read begins. */
    void add(TaskRecord record) {
        ahead.add(record);
        scheduled += record.dueMs() == 0 ? 0 : 1;
        count(record.heapBytes());
        delayed = Optional.empty();
        unmarkedDueMs = 0;
    }

    /** Notes that there is no further record below {@code position}. */
    void skipTo(LogPosition position) {
        end = position;
    }

    TaskRecord take() {
        TaskRecord record = ahead.remove();
        scheduled -= record.dueMs() == 0 ? 0 : 1;
        count(-record.heapBytes());
        return record;
    }

    /** Drops the records and the read in progress, so that the next read begins at the cursor. */
    void restart() {
        ahead.clear();
        scheduled = 0;
        count(-aheadBytes);
        end = lane.cursor().position();
        readOfCursor = Optional.empty();
        delayed = Optional.empty();
        unmarkedDueMs = 0;
    }

    private void count(long bytes) {
        aheadBytes += bytes;
        memory.add(bytes);
    }

    /**
     * Returns how long the record at the cursor has waited. One from a clock that was ahead counts
     * from when it was known to exist, so that it does not stop the lane until then (Q9).
     */
    long ageMs(Stamp record, long nowMs) {
        if (record.appendTimeMs - nowMs <= ClockTolerance.MS) {
            return nowMs - record.appendTimeMs;
        }
        if (record.offset >= existedBelow || nowMs < existedAtMs) {
            existedBelow = Math.max(seenEndOffset, record.offset + 1);
            existedAtMs = nowMs;
        }
        return nowMs - existedAtMs;
    }
}
