// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.transaction.AbortedRanges;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Wraps the encoding of log entries for a response with a size limit. Entries above the limit stay
 * unread, and the caller gets their size, so that it can read again with a higher limit.
 * Thread-safe.
 */
record LimitedEncoding(ReadableLog.Encoding encoding, int limitBytes)
        implements ReadableLog.Encoding {
    @Override
    public ReadOutcome of(LogSlice slice, AbortedRanges aborted, ReadPlan plan) throws IOException {
        if (slice.bytes() <= limitBytes) {
            return encoding.of(slice, aborted, plan);
        }
        slice.close();
        return new ReadOutcome.AboveLimit(slice.bytes());
    }

    @Override
    public ReadOutcome ofShared(ByteBuffer entries, ReadPlan plan) {
        return entries.remaining() <= limitBytes
                ? encoding.ofShared(entries, plan)
                : new ReadOutcome.AboveLimit(entries.remaining());
    }
}
