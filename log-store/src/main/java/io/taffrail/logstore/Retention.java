// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.Segment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Rules for which segments retention deletes, and when. Pure functions. */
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

    /** Returns the time before which {@link #newLogStart} deletes none of these segments. */
    static long nextDeletionMs(LogConfig config, List<Segment> segments) {
        if (!config.delete() || segments.get(0).isEmpty()) {
            return Long.MAX_VALUE;
        }
        long laterBytes =
                segments.stream().skip(1).mapToLong(segment -> segment.summary().logBytes()).sum();
        if (laterBytes >= config.retentionBytes().orElse(Long.MAX_VALUE)) {
            return Long.MIN_VALUE;
        }
        long oldestMs =
                segments.stream()
                        .filter(segment -> !segment.isEmpty())
                        .mapToLong(segment -> segment.summary().maxAppendTimeMs())
                        .min()
                        .orElse(Long.MAX_VALUE);
        return config.retentionAge().map(age -> after(oldestMs, age)).orElse(Long.MAX_VALUE);
    }

    /** Returns the time at which the active segment reaches {@code segment.ms}. */
    static long nextRollMs(LogConfig config, Segment active) {
        return active.isEmpty()
                ? Long.MAX_VALUE
                : after(active.summary().firstAppendTimeMs(), config.segmentAge());
    }

    /** Returns the sum, or {@link Long#MAX_VALUE} if it is larger. */
    static long after(long timeMs, Duration age) {
        long sumMs = timeMs + age.toMillis();
        return sumMs < timeMs ? Long.MAX_VALUE : sumMs;
    }
}
