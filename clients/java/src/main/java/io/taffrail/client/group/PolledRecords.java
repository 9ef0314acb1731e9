// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import com.google.common.collect.ForwardingList;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.Spliterator;

/**
 * Holds the records that a poll returns, and notices whether the application has left its loop over
 * them early, by an exception or a break. The consumer can then tell that they may not all be
 * processed. Thread-safe.
 */
final class PolledRecords extends ForwardingList<ConsumerRecord> implements RandomAccess {
    private final List<ConsumerRecord> records;
    private volatile boolean inLoop;
    private final boolean collected;

    static final PolledRecords NONE = new PolledRecords(List.of(), false);

    /**
     * @param collected whether the list is work for one step, whose success no loop shows
     */
    PolledRecords(List<ConsumerRecord> records, boolean collected) {
        this.collected = collected;
        this.records = Collections.unmodifiableList(records);
    }

    @Override
    protected List<ConsumerRecord> delegate() {
        return records;
    }

    /** Returns the first offset of each partition if the work may have failed, else none. */
    Map<PartitionRef, Long> unfinished() {
        Map<PartitionRef, Long> firsts = new HashMap<>();
        if (inLoop || collected) {
            records.forEach(each -> firsts.putIfAbsent(each.partitionRef(), each.offset()));
        }
        return firsts;
    }

    @Override
    public Iterator<ConsumerRecord> iterator() {
        inLoop = true;
        Iterator<ConsumerRecord> rest = records.iterator();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                if (rest.hasNext()) {
                    return true;
                }
                inLoop = false;
                return false;
            }

            @Override
            public ConsumerRecord next() {
                return rest.next();
            }
        };
    }

    /** Does not count streams as loops, because a search ends early too. */
    @Override
    public Spliterator<ConsumerRecord> spliterator() {
        return records.spliterator();
    }
}
