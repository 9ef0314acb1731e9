// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.task;

import io.taffrail.broker.group.PartitionId;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Content of a coordinator's log: the last value of each key of a queue. */
public final class QueueTable {
    /**
     * Records with one queue's name. They may be left from a creation or deletion that broke off.
     */
    static final class Stored {
        Optional<QueueRecord.Entry> entry = Optional.empty();
        final SortedMap<PartitionId, QueueRecord.Cursor> cursors = new TreeMap<>();
        final SortedMap<PartitionId, SortedMap<Integer, QueueRecord.Page>> pages = new TreeMap<>();
    }

    private final SortedMap<String, Stored> queues = new TreeMap<>();

    /** Takes the next record of the log. */
    public void apply(QueueRecord record) {
        Stored stored = queues.computeIfAbsent(record.queue(), any -> new Stored());
        if (record instanceof QueueRecord.OfQueue queue) {
            stored.entry = queue.value();
        } else if (record instanceof QueueRecord.OfCursor cursor) {
            stored.cursors.compute(
                    cursor.partition(), (key, before) -> cursor.value().orElse(null));
        } else if (record instanceof QueueRecord.OfPage page) {
            stored.pages
                    .computeIfAbsent(page.partition(), any -> new TreeMap<>())
                    .compute(page.number(), (key, before) -> page.value().orElse(null));
        }
    }

    SortedMap<String, Stored> queues() {
        return queues;
    }
}
