// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.util.Set;

/**
 * Receiver of changes to the partitions that a {@link GroupConsumer} reads. {@link
 * GroupConsumer#poll} calls it, in the thread of the application, before it returns records. An
 * exception is passed on to the caller of {@code poll}.
 */
public interface AssignmentListener {
    /** Ignores all changes. */
    AssignmentListener NONE = new AssignmentListener() {};

    /**
     * Called when the consumer starts to read partitions. To start at another position than the
     * committed one, call {@link GroupConsumer#seek} here. If it throws, the next poll calls it
     * again before it returns records.
     */
    default void onAssigned(Set<PartitionRef> partitions) {}

    /**
     * Called when partitions move to another member, and when their owner closes within its session
     * timeout. {@link GroupConsumer#poll} returns no more of their records. The next owner starts
     * once all returned records are committed, and at the latest after {@link
     * GroupConsumerSettings#releaseTimeout}. So with manual commits, finish these records soon and
     * commit them, here or later. Here, name them with {@link
     * GroupConsumer#commit(ConsumerRecord)}: the consumer may be closing after an exception, and
     * {@link GroupConsumer#commit()} may include records that were not processed. It leaves out the
     * last poll only if it had {@code maxRecords}, or if a for-each loop over that list has ended
     * early.
     */
    default void onRevoked(Set<PartitionRef> partitions) {}

    /**
     * Called when partitions were taken from the consumer without a request, because it was
     * unreachable or too slow to release them, or because an operator reset the group. Also called
     * when it closes after a session timeout. Discard work on their records: they can no longer be
     * committed, and the next owner processes them again from the committed position. After a
     * reset, {@link #onAssigned} follows for the same partitions.
     */
    default void onLost(Set<PartitionRef> partitions) {}
}
