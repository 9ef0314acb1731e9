// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.LogReadResult.Damaged;
import io.taffrail.logstore.LogReadResult.OutOfRange;
import java.io.IOException;

/**
 * Reads a log only to verify it. {@link LogReader} reports the damage that it meets. Thread-safe.
 */
record LogScrubbing(PartitionLog log, LogReader reader) {
    /** Least that a segment counts for in {@link #scrub}, because opening it takes time too. */
    private static final int SCRUBBED_FILE_BYTES = 64 << 10;

    /**
     * Verifies entries between two offsets. Returns the offset for the next call, which is the log
     * start after the last entry.
     */
    long scrub(long fromOffset, long endOffset, int maxBytes) throws IOException {
        long from = Math.max(fromOffset, log.logStartOffset());
        if (from >= endOffset) {
            return log.logStartOffset();
        }
        return switch (reader.readVerified(from, endOffset, maxBytes)) {
            case LogSlice slice -> {
                int leftBytes = maxBytes - Math.max(slice.bytes(), SCRUBBED_FILE_BYTES);
                slice.close();
                long next = slice.nextOffset() > from ? slice.nextOffset() : endOffset;
                yield leftBytes >= SCRUBBED_FILE_BYTES && next < endOffset
                        ? scrub(next, endOffset, leftBytes)
                        : next;
            }
            case Damaged damaged -> damaged.damage().endOffset();
            case OutOfRange _ -> log.logStartOffset();
        };
    }
}
