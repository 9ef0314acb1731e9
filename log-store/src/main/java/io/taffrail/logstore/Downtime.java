// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.Segment;
import java.time.Duration;
import java.util.List;

/** Time before a log was opened in which its cluster may have been switched off (P16). */
record Downtime(long lastAppendMs, long openedMs) {
    static Downtime before(long openedMs, List<Segment> segments) {
        return new Downtime(
                segments.stream()
                        .filter(segment -> !segment.isEmpty())
                        .mapToLong(segment -> segment.summary().maxAppendTimeMs())
                        .max()
                        .orElse(openedMs),
                openedMs);
    }

    /**
     * Returns {@code nowMs} without this time, until the log has been open for {@code age}. By then
     * everything from before the opening is old enough.
     */
    long leaveOut(long nowMs, Duration age) {
        long openMs = nowMs - openedMs;
        return openMs > age.toMillis() ? nowMs : Math.min(nowMs, lastAppendMs + openMs);
    }
}
