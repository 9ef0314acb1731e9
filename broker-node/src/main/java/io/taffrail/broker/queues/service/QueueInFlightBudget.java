// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

/**
 * Limits the bytes of queue records that are in flight on this broker: those being read, and those
 * in deliveries that wait for their commit. They count in no single queue's memory (Q8). Belongs to
 * the coordinators' thread.
 */
final class QueueInFlightBudget {
    /** Size that a read of a few tasks is taken to have. Its first record can be larger. */
    private static final int TASK_READ_BYTES = 128 << 10;

    private final long limitBytes; // for each of the two kinds
    private long readBytes;
    private long unsentBytes;
    private int taskReads;

    /**
     * @param maxBytes value of {@code queues.max.bytes}, of which {@code QueueMemory} leaves an
     *     eighth
     */
    QueueInFlightBudget(long maxBytes) {
        this.limitBytes = maxBytes / 16;
    }

    boolean hasRoomForRead() {
        return readBytes < limitBytes;
    }

    /** Counts a large read. A negative number ends it. */
    void addRead(long bytes) {
        readBytes += bytes;
    }

    /** Returns how many further reads of open tasks may begin. */
    int spareTaskReads() {
        return (int) Math.max(0, limitBytes / TASK_READ_BYTES - taskReads);
    }

    /** Counts reads of open tasks. A negative number ends them. */
    void addTaskReads(int count) {
        taskReads += count;
    }

    boolean hasRoomForDeliveries() {
        return unsentBytes < limitBytes;
    }

    /** Counts deliveries that wait for their commit. A negative number ends that. */
    void addUnsent(long bytes) {
        unsentBytes += bytes;
    }
}
