// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What clients did with one topic and what they saw, for {@link HistoryChecker}. Every value is
 * sent once. Any threads may write to it. Read it when they have ended.
 */
public final class History {
    private final Map<Integer, Partition> partitions = new TreeMap<>();
    private final Set<String> readers = new TreeSet<>();
    private boolean hasGroup;

    /** Value and its offset. */
    public record Place(long offset, String value) {}

    /** History of one partition. */
    public static final class Partition {
        private final Map<String, List<String>> sent = new LinkedHashMap<>();
        private final Map<String, OptionalLong> acknowledged = new LinkedHashMap<>();
        private final Map<String, List<Place>> read = new LinkedHashMap<>();
        private final List<GroupEvent> group = new ArrayList<>();
        private final List<Place> contents = new ArrayList<>();
        private final Map<String, Integer> sentBeforeHealing = new HashMap<>();
        private boolean healed;

        private Partition() {}

        /** Returns the values by producer, in the order of sending, acknowledged or not. */
        public Map<String, List<String>> sent() {
            return sent;
        }

        /**
         * Returns the acknowledged values with their offsets. An offset is empty if the broker no
         * longer knew it.
         */
        public Map<String, OptionalLong> acknowledged() {
            return acknowledged;
        }

        /** Returns what each reader read, in its order. */
        public Map<String, List<Place>> read() {
            return read;
        }

        /** Returns what the members of the group did, in the order of time. */
        List<GroupEvent> group() {
            return group;
        }

        /** Returns the whole log as it was at the end. */
        public List<Place> contents() {
            return contents;
        }

        /** Returns whether all faults ended at some time. */
        boolean isHealed() {
            return healed;
        }

        /** Returns how many values a producer had sent when the faults ended. */
        int sentBeforeHealing(String producer) {
            return sentBeforeHealing.getOrDefault(producer, 0);
        }

        private void heal() {
            healed = true;
            sent.forEach((producer, values) -> sentBeforeHealing.put(producer, values.size()));
        }
    }

    /** Adds a reader, which may read nothing. */
    public synchronized void reading(String reader) {
        readers.add(reader);
    }

    /**
     * Notes that all faults have ended. From now on producers must make progress, and readers must
     * reach the end.
     */
    public synchronized void healed() {
        partitions.values().forEach(Partition::heal);
    }

    /** Notes a value. Call this before sending it. */
    public synchronized void sent(int partition, String producer, String value) {
        of(partition).sent.computeIfAbsent(producer, name -> new ArrayList<>()).add(value);
    }

    public synchronized void acknowledged(int partition, String value, OptionalLong offset) {
        of(partition).acknowledged.put(value, offset);
    }

    /**
     * Notes what a reader read. A reader starts at the log start and continues where it was, also
     * after errors.
     */
    public synchronized void read(int partition, String reader, long offset, String value) {
        of(partition)
                .read
                .computeIfAbsent(reader, name -> new ArrayList<>())
                .add(new Place(offset, value));
    }

    /** Adds a consumer group, which may read nothing. */
    synchronized void readingInGroup() {
        hasGroup = true;
    }

    synchronized boolean hasGroup() {
        return hasGroup;
    }

    synchronized void inGroup(int partition, GroupEvent event) {
        of(partition).group.add(event);
    }

    /** Returns the number of different values that the group has processed in all partitions. */
    public synchronized long processedCount() {
        return partitions.values().stream()
                .flatMap(each -> each.group.stream())
                .filter(GroupEvent.Processed.class::isInstance)
                .map(event -> ((GroupEvent.Processed) event).place().value())
                .distinct()
                .count();
    }

    /** Notes an entry of the final log, in its order. */
    public synchronized void contains(int partition, long offset, String value) {
        of(partition).contents.add(new Place(offset, value));
    }

    private Partition of(int partition) {
        return partitions.computeIfAbsent(partition, number -> new Partition());
    }

    /** Returns the partitions with any event. */
    public synchronized Set<Integer> partitions() {
        return Set.copyOf(partitions.keySet());
    }

    /** Returns the readers that must read everything. */
    synchronized Set<String> readers() {
        return Set.copyOf(readers);
    }

    public synchronized Partition partition(int partition) {
        return of(partition);
    }

    /** Returns the number of acknowledged values in all partitions. */
    public synchronized long acknowledgedCount() {
        return partitions.values().stream().mapToLong(each -> each.acknowledged.size()).sum();
    }

    /** Returns the number of values that a reader has seen in all partitions. */
    public synchronized long readCount(String reader) {
        return partitions.values().stream()
                .mapToLong(each -> each.read.getOrDefault(reader, List.of()).size())
                .sum();
    }
}
