// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import java.time.Duration;

/**
 * Represents a period in which nobody could read a log, such as that between a recovery point and
 * its restore. It does not count for the age of records, so retention does not delete what nobody
 * had a chance to read (P16). Both ends are milliseconds since 1970.
 */
public record LogDowntime(long fromMs, long untilMs) {
    /**
     * Returns {@code nowMs} without this time, until {@code age} has passed since its end. By then
     * everything from before is old enough.
     */
    public long leaveOut(long nowMs, Duration age) {
        long sinceMs = nowMs - untilMs;
        return sinceMs > age.toMillis() ? nowMs : Math.min(nowMs, fromMs + sinceMs);
    }
}
