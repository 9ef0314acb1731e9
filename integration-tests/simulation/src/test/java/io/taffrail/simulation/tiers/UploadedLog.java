// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.model.tier.TierState;
import io.taffrail.simulation.StoredRecord;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** All that the controllers have ever committed about the tier of one partition. */
final class UploadedLog {
    private final NavigableMap<Long, StoredRecord> records = new TreeMap<>();
    private final Set<StoredRecord.Batch> batches = new HashSet<>();
    private long startOffset;
    private long endOffset;

    long startOffset() {
        return startOffset;
    }

    long endOffset() {
        return endOffset;
    }

    /** Returns the record at an offset, also if it has expired since. */
    Optional<StoredRecord> at(long offset) {
        return Optional.ofNullable(records.get(offset));
    }

    Stream<StoredRecord> between(long from, long end) {
        return records.subMap(from, Math.max(from, end)).values().stream();
    }

    void moveTo(TierState state) {
        startOffset = state.logStartOffset();
        endOffset = state.uploadedEndOffset();
    }

    /** Adds a new offset. Returns false if it ends a batch that has been stored before (I9). */
    boolean add(StoredRecord record) {
        records.put(record.offset(), record);
        return record.entryBytes() == 0
                || record.value().isEmpty()
                || record.batch().producerId() == 0
                || batches.add(record.batch());
    }

    /** Forgets the producers, because a new cluster assigns their ids again. */
    void forgetProducers() {
        batches.clear();
    }
}
