// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the slots of a Produce or Fetch stream: the numbered channels with which one stream serves
 * many partitions. Slot 0 does not share its stream with others. The table also remembers numbers
 * that were closed recently, because a client uses a slot until it learns that the slot was closed.
 * Belongs to the stream's thread.
 */
public final class SlotTable<S> {
    private static final long OPEN_BYTES = 2 << 10;
    private static final long CLOSED_BYTES = 64;

    private final int maxSlots;
    private final Map<Integer, S> slots = new LinkedHashMap<>();
    private final Set<Integer> closed = new LinkedHashSet<>(); // the oldest first
    private final Map<Integer, Long> unusual = new HashMap<>(); // bytes beyond OPEN_BYTES
    private long unusualBytes;
    private Optional<Boolean> single = Optional.empty();

    public SlotTable(int maxSlots) {
        this.maxSlots = maxSlots;
    }

    /**
     * Notes that the client uses a slot. Returns false if slot 0 and others would share the stream.
     */
    public boolean mayUse(int number) {
        boolean zero = number == 0;
        if (single.isEmpty()) {
            single = Optional.of(zero);
        }
        return single.get() == zero;
    }

    /** Returns whether the client has used a slot, open or not. */
    public boolean isUsed() {
        return single.isPresent();
    }

    public boolean isFull() {
        return slots.size() >= maxSlots;
    }

    public boolean isEmpty() {
        return slots.isEmpty();
    }

    public Optional<S> get(int number) {
        return Optional.ofNullable(slots.get(number));
    }

    /** Returns the slot that was opened first. */
    public Optional<S> first() {
        Iterator<S> each = slots.values().iterator();
        return each.hasNext() ? Optional.of(each.next()) : Optional.empty();
    }

    /** Returns a copy, so that slots can be closed while a caller iterates. */
    public List<S> all() {
        return List.copyOf(slots.values());
    }

    public boolean wasClosed(int number) {
        return closed.contains(number);
    }

    public void add(int number, S slot) {
        closed.remove(number);
        slots.put(number, slot);
    }

    /** Notes the memory of the options that a new slot keeps until it is closed. */
    public void keeps(int number, long bytes) {
        if (bytes > OPEN_BYTES) {
            unusual.put(number, bytes - OPEN_BYTES);
            unusualBytes += bytes - OPEN_BYTES;
        }
    }

    /** Replaces the open slot with this number. Has no effect if there is none. */
    public void replace(int number, S slot) {
        slots.replace(number, slot);
    }

    /** Removes a slot. Its number can be used again. */
    public void close(int number) {
        slots.remove(number);
        unusualBytes -= Objects.requireNonNullElse(unusual.remove(number), 0L);
        closed.add(number);
        if (closed.size() > maxSlots) {
            Iterator<Integer> oldest = closed.iterator();
            oldest.next();
            oldest.remove();
        }
    }

    /** Removes and returns all slots. */
    public List<S> removeAll() {
        List<S> all = all();
        slots.clear();
        unusual.clear();
        unusualBytes = 0;
        return all;
    }

    /** Returns an estimate of the heap that the slots occupy. */
    public long heapBytes() {
        return slots.size() * OPEN_BYTES + closed.size() * CLOSED_BYTES + unusualBytes;
    }
}
