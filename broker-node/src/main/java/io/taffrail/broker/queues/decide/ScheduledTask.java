// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Stands for a record of a queue that waits for its due time, by only that time and its offset. The
 * code calls it a mark. They are ordered as they become due.
 */
public record ScheduledTask(long dueMs, long offset) implements Comparable<ScheduledTask> {
    @Override
    public int compareTo(ScheduledTask other) {
        return dueMs == other.dueMs
                ? Long.compare(offset, other.offset)
                : Long.compare(dueMs, other.dueMs);
    }
}
