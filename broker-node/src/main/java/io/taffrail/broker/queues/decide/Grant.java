// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Number of one delivery of a task, or of one start of a partition. None is given twice (Q5).
 *
 * @param epoch leader epoch of the coordinator
 */
public record Grant(int epoch, long number) implements Comparable<Grant> {
    /** Value below all grants. */
    public static final Grant NONE = new Grant(0, 0);

    public boolean isAfter(Grant other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(Grant other) {
        return epoch == other.epoch
                ? Long.compare(number, other.number)
                : Integer.compare(epoch, other.epoch);
    }
}
