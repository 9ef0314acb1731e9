// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import com.google.protobuf.ByteString;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.group.RecordMemoryEstimate;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Holds a processor's records of one partition, from the oldest unfinished one on, and decides
 * which of them may begin. Records with the same key run in order, and others may run at the same
 * time. Pure, and for one thread.
 */
final class KeyOrderedWindow {
    /** Limit for the records beyond the oldest unfinished one, which a crash would repeat. */
    static final int MAX_AHEAD = 10_000;

    /** Record with its attempts. */
    static final class Entry implements HandlerSchedule.Task {
        private final KeyOrderedWindow owner;
        private final long number;
        private final long bytes;
        private final ConsumerRecord record;
        private ByteString key; // a copy, because the handler may change the array; or null
        private Entry nextOfKey;
        private long failures;
        private boolean finished;

        private Entry(KeyOrderedWindow owner, long number, ConsumerRecord record) {
            this.owner = owner;
            this.number = number;
            this.record = record;
            this.bytes =
                    owner.concurrency == 1
                            ? 0
                            : RecordMemoryEstimate.of(record); // 1 never looks ahead
        }

        @Override
        public List<ConsumerRecord> records() {
            return List.of(record);
        }

        @Override
        public long failures() {
            return failures;
        }

        KeyOrderedWindow owner() {
            return owner;
        }
    }

    private final int concurrency;
    private final Deque<Entry> window = new ArrayDeque<>();
    private final Map<ByteString, Entry> lastOfKey = new HashMap<>();

    // Entries that wait for no other: from the start, after one of their key, and for a retry.
    private final Queue<Entry> free = new ArrayDeque<>();
    private final Queue<Entry> freed =
            new PriorityQueue<>(Comparator.comparingLong(entry -> entry.number));
    private final Queue<Entry> due = new ArrayDeque<>();

    private long added;
    private long bytes;
    private int begun; // running, or waiting for a retry
    private int running;
    private boolean dropped;
    private ConsumerRecord progress; // null if the prefix has not grown

    KeyOrderedWindow(int concurrency) {
        this.concurrency = concurrency;
    }

    void add(ConsumerRecord record) {
        Entry entry = new Entry(this, added++, record);
        window.add(entry);
        bytes += entry.bytes;
        Entry before = null;
        if (concurrency > 1 && record.key() != null) {
            entry.key = ByteString.copyFrom(record.key());
            before = lastOfKey.put(entry.key, entry);
        }
        if (before == null) {
            free.add(entry);
        } else {
            before.nextOfKey = entry;
        }
    }

    /** Returns whether a further record could begin, and fits. One for each handler always fits. */
    boolean wants(long maxBytes) {
        return begun < concurrency
                && free.isEmpty()
                && freed.isEmpty()
                && window.size() <= MAX_AHEAD
                && (bytes < maxBytes || window.size() < concurrency);
    }

    boolean hasNext() {
        Entry oldest = withOldest().peek();
        return !dropped
                && (!due.isEmpty()
                        || (begun < concurrency
                                && oldest != null
                                && oldest.number - window.element().number <= MAX_AHEAD));
    }

    private Queue<Entry> withOldest() {
        return freed.isEmpty() || (!free.isEmpty() && free.peek().number < freed.peek().number)
                ? free
                : freed;
    }

    /** Begins an entry. Call it only if {@link #hasNext}. */
    Entry next() {
        running++;
        if (!due.isEmpty()) {
            return due.remove();
        }
        begun++;
        return withOldest().remove();
    }

    void finish(Entry entry) {
        running--;
        begun--;
        entry.finished = true;
        if (entry.nextOfKey != null) {
            freed.add(entry.nextOfKey);
        } else if (entry.key != null) {
            lastOfKey.remove(entry.key);
        }
        while (!window.isEmpty() && window.element().finished) {
            Entry passed = window.remove();
            bytes -= passed.bytes;
            progress = passed.record;
        }
    }

    /** Called when an entry starts to wait for a retry. */
    void suspend(Entry entry, long failures) {
        running--;
        entry.failures = failures;
    }

    void resume(Entry entry) {
        due.add(entry);
    }

    Optional<ConsumerRecord> takeProgress() {
        Optional<ConsumerRecord> last = Optional.ofNullable(progress);
        progress = null;
        return last;
    }

    /** Returns the number of finished records that follow an unfinished one. */
    int finishedAhead() {
        return (int) window.stream().filter(entry -> entry.finished).count();
    }

    void drop() {
        dropped = true;
    }

    boolean isDropped() {
        return dropped;
    }

    boolean isRunning() {
        return running > 0;
    }
}
