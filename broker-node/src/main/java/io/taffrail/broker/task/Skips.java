// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.task;

import io.taffrail.broker.group.PartitionId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records ahead of a lane's cursor that it must pass, because an operator has ended them or made
 * tasks of them (Q21).
 */
final class Skips {
    /** Estimate of the heap of one. */
    static final int BYTES = 96;

    private final QueueMemory.Account memory;

    /** Leader epochs by offset. A skip does not apply to a record that has replaced its own. */
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>();

    private final Set<Long> added = new TreeSet<>();
    private final Set<Long> revoked = new TreeSet<>();

    Skips(QueueMemory.Account memory) {
        this.memory = memory;
    }

    /** Takes skips that the log has. */
    void restore(Map<Long, Integer> stored) {
        epochs.putAll(stored);
        memory.add((long) BYTES * stored.size());
    }

    Map<Long, Integer> all() {
        return Collections.unmodifiableMap(epochs);
    }

    /** Returns the offset after the last skip, or 0. */
    long endOffset() {
        return epochs.isEmpty() ? 0 : epochs.lastKey() + 1;
    }

    boolean isEmpty() {
        return epochs.isEmpty();
    }

    boolean has(long offset) {
        return epochs.containsKey(offset);
    }

    boolean has(long offset, int epoch) {
        return !epochs.isEmpty() && Objects.equals(epochs.get(offset), epoch);
    }

    void add(long offset, int epoch) {
        memory.add(epochs.put(offset, epoch) == null ? BYTES : 0);
        added.add(offset);
    }

    /** Lets a record count again, because its task is dropped unfinished. */
    void revoke(long offset) {
        if (epochs.remove(offset) != null) {
            memory.add(-BYTES);
            added.remove(offset);
            revoked.add(offset);
        }
    }

    /**
     * Adds the records of {@link #revoke}. They precede all others, so that no skip outlasts its
     * task.
     */
    void takeRevoked(String queue, PartitionId partition, List<QueueRecord> records) {
        revoked.forEach(
                offset ->
                        records.add(
                                new QueueRecord.OfSkip(
                                        queue, partition, offset, OptionalInt.empty())));
        revoked.clear();
    }

    /** Adds the records of new skips. They follow the pages, for the same reason. */
    void takeAdded(String queue, PartitionId partition, List<QueueRecord> records) {
        added.forEach(
                offset ->
                        records.add(
                                new QueueRecord.OfSkip(
                                        queue,
                                        partition,
                                        offset,
                                        OptionalInt.of(epochs.get(offset)))));
        added.clear();
    }

    /** Removes the skips below an offset. Their records follow the cursor that has passed them. */
    void takePassed(String queue, PartitionId partition, long offset, List<QueueRecord> records) {
        List.copyOf(epochs.headMap(offset).keySet()).forEach(this::revoke);
        takeRevoked(queue, partition, records);
    }
}
