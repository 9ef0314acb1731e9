// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Builds the summary and the indexes of a file while it is written outside the log, before it
 * becomes a closed segment. That last step holds the log's lock, and so must not read the file
 * again. For one thread.
 */
public final class SegmentIndexBuilder {
    private final SegmentContext context;
    private final long baseOffset;
    private final SegmentIndexes indexes;
    private SegmentSummary summary;

    public SegmentIndexBuilder(SegmentContext context, long baseOffset) {
        this.context = context;
        this.baseOffset = baseOffset;
        this.indexes = new SegmentIndexes(context.indexIntervalBytes());
        this.summary = SegmentSummary.empty(baseOffset);
    }

    /** Adds the next entry of the file, which fills {@code entry} from index 0 on. */
    public void add(ByteBuffer entry) {
        indexes.add(entry, 0, baseOffset, summary);
        summary =
                summary.plus(
                        entry,
                        0,
                        summary.logBytes() + entry.limit(),
                        context.timestampType().maxTimestampMs(entry, 0));
    }

    /** Writes the indexes and returns the segment. The file must have the segment's name by now. */
    public Segment finish() throws IOException {
        Segment segment = Segment.closed(context, baseOffset, summary);
        segment.storeIndexes(indexes);
        return segment;
    }
}
