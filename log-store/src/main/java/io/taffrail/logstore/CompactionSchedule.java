// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.SegmentSummary;
import java.time.Duration;
import java.util.List;

/**
 * Rules for when the closed segments that no pass has covered, the dirty ones, are compacted (P22).
 * Pure. A pass reads the whole log and may write all of it, so it waits until the changes pay for
 * that.
 *
 * @param cleanBytes size of the segments before the dirty ones
 * @param lastPassMs end of the last pass since the log was opened, or {@link Long#MIN_VALUE}
 */
record CompactionSchedule(
        LogConfig config, long cleanBytes, List<SegmentSummary> dirty, long lastPassMs) {
    /** Wait after which even a few changes are compacted, so that deleted values leave the disk. */
    private static final Duration LONGEST_WAIT = Duration.ofDays(7);

    /** Size that a segment counts at least, so that tiny ones do not pile up. */
    static final int LEAST_BYTES = 64 << 10;

    /** A log is quiet after a millisecond without appends for so many bytes: 4 minutes for 1 GB. */
    private static final int QUIET_BYTES_PER_MS = 4_000;

    private static final int CHEAP_BYTES = 4 << 20;

    /** Returns the end of the dirty segments that are older than min.compaction.lag.ms, or 0. */
    long endOffsetAt(long nowMs) {
        return dirty.stream()
                .takeWhile(each -> oldEnoughMs(each) <= nowMs)
                .mapToLong(SegmentSummary::endOffset)
                .max()
                .orElse(0);
    }

    /**
     * Returns the time from which a pass runs whatever it writes.
     *
     * @param roomBytes free space above the disk's reserve
     */
    long requiredFromMs(long roomBytes) {
        if (dirty.isEmpty()) {
            return Long.MAX_VALUE;
        }
        SegmentSummary first = dirty.get(0);
        long deadlineMs =
                Math.min(
                        SegmentRetention.after(
                                first.firstAppendTimeMs(), config.compactionPolicy().maxLag()),
                        SegmentRetention.after(
                                Math.max(first.maxAppendTimeMs(), lastPassMs), LONGEST_WAIT));
        return Math.min(Math.max(deadlineMs, oldEnoughMs(first)), largeEnoughMs(roomBytes));
    }

    /** Returns whether bytes that compaction has not seen are many beside the disk's free space. */
    static boolean crowdsTheDisk(long bytes, long roomBytes) {
        return bytes >= roomBytes / 4;
    }

    private long largeEnoughMs(long roomBytes) {
        long bytes = 0;
        long fromMs = Long.MIN_VALUE;
        for (SegmentSummary segment : dirty) {
            bytes +=
                    Math.max(segment.logBytes(), Math.min(LEAST_BYTES, config.segmentBytes() / 16));
            fromMs = Math.max(fromMs, oldEnoughMs(segment));
            double ratio = (double) bytes / (double) (bytes + cleanBytes);
            if (ratio >= config.compactionPolicy().minDirtyRatio()
                    || crowdsTheDisk(bytes, roomBytes)) {
                return fromMs;
            }
        }
        return Long.MAX_VALUE;
    }

    /**
     * Returns the time from which the log is quiet, and gets a pass if that writes at most {@link
     * #cheapBytes}.
     *
     * @param declinedEndOffset end of the last pass that would have written more
     */
    long quietFromMs(long lastAppendMs, long declinedEndOffset) {
        long fromMs =
                SegmentRetention.after(
                        Math.max(lastAppendMs, lastPassMs),
                        Duration.ofMillis(cleanBytes / QUIET_BYTES_PER_MS));
        for (SegmentSummary segment : dirty) {
            fromMs = Math.max(fromMs, oldEnoughMs(segment));
            if (segment.endOffset() > declinedEndOffset) {
                return fromMs;
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns what a pass up to {@code endOffset} may write although it is not required. */
    long cheapBytes(long endOffset) {
        long covered =
                dirty.stream()
                        .filter(each -> each.endOffset() <= endOffset)
                        .mapToLong(SegmentSummary::logBytes)
                        .sum();
        return 2 * covered + Math.min(CHEAP_BYTES, config.segmentBytes());
    }

    private long oldEnoughMs(SegmentSummary segment) {
        Duration lag = config.minCompactionLag();
        return lag.isZero()
                ? Long.MIN_VALUE
                : SegmentRetention.after(segment.maxAppendTimeMs() + 1, lag);
    }
}
