// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.Segment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Rule for which segments retention deletes. A pure function. */
final class Retention {
    private Retention() {}

    /**
     * Returns the log start after retention. Deletes whole segments below the stable offset, the
     * oldest first, as long as the segment's latest append is too old or the segments after it
     * still have {@code retention.bytes}.
     */
    static long newLogStart(
            LogConfig config,
            List<Segment> segments,
            long logStartOffset,
            long stableOffset,
            long nowMs) {
        if (!config.delete()) {
            return logStartOffset;
        }
        long sizeBytes = segments.stream().mapToLong(segment -> segment.summary().logBytes()).sum();
        long start = logStartOffset;
        for (int i = 0; i < segments.size(); i++) {
            Segment segment = segments.get(i);
            long bytes = segment.summary().logBytes();
            boolean tooMuch =
                    config.retentionBytes().isPresent()
                            && sizeBytes - bytes >= config.retentionBytes().getAsLong();
            boolean goes =
                    !segment.isEmpty()
                            && (tooMuch
                                    || tooOld(
                                            config.retentionAge(),
                                            segments.subList(i, segments.size()),
                                            nowMs));
            if (!goes || segment.endOffset() > stableOffset) {
                break;
            }
            start = Math.max(start, segment.endOffset());
            sizeBytes -= bytes;
        }
        return start;
    }

    /**
     * Returns whether the first of {@code segments} is too old. If its time is in the future, a
     * clock was ahead. It is then at least as old as the next segment with a possible time (P16).
     */
    private static boolean tooOld(
            Optional<Duration> retention, List<Segment> segments, long nowMs) {
        if (retention.isEmpty()) {
            return false;
        }
        for (Segment segment : segments) {
            long ageMs = nowMs - segment.summary().maxAppendTimeMs();
            if (!segment.isEmpty() && ageMs >= 0) {
                return ageMs > retention.get().toMillis();
            }
        }
        return false;
    }
}
