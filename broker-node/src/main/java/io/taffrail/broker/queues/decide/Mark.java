// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/** Scheduled job. Marks are ordered as they become due. */
public record Mark(long dueMs, long offset) implements Comparable<Mark> {
    @Override
    public int compareTo(Mark other) {
        return dueMs == other.dueMs
                ? Long.compare(offset, other.offset)
                : Long.compare(dueMs, other.dueMs);
    }
}
