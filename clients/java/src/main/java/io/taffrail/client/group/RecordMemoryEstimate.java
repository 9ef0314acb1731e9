// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.model.batch.RecordHeader;
import java.util.Collection;

/**
 * Estimates the heap that decoded records take, so that the lists for the application can be
 * limited by size.
 */
public final class RecordMemoryEstimate {
    /** Size at which a list for the application is complete. */
    public static final long FULL_LIST = 32 << 20;

    private static final int OVERHEAD = 64;

    private RecordMemoryEstimate() {}

    public static long of(ConsumerRecord record) {
        long bytes = OVERHEAD;
        bytes += record.key() == null ? 0 : record.key().length;
        bytes += record.value() == null ? 0 : record.value().length;
        for (RecordHeader header : record.headers()) {
            bytes += OVERHEAD + header.key().length() + header.value().remaining();
        }
        return bytes;
    }

    public static long of(Collection<ConsumerRecord> records) {
        return records.stream().mapToLong(RecordMemoryEstimate::of).sum();
    }
}
