// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.transaction.AbortedRanges;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Encoding that leaves a slice above a limit unread. Thread-safe. */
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
