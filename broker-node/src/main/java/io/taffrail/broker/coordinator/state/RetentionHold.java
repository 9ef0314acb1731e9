// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogPosition;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Names the first offset of a partition that a work queue or a consumer group still needs. A queue
 * holds records, and a group holds tombstones, against deletion by age (H1).
 *
 * @param holder name of that queue or group
 */
public record RetentionHold(long offset, String holder) {
    /** Returns the hold that keeps more. */
    public RetentionHold lower(RetentionHold other) {
        return other.offset < offset ? other : this;
    }

    /**
     * Returns the offset that a position holds. After an unclean election, new records may have
     * offsets below it, so it holds all that follows its own epoch in the log.
     *
     * @param epochStarts first offset of each leader epoch
     */
    public static long offsetOf(LogPosition position, NavigableMap<Integer, Long> epochStarts) {
        Map.Entry<Integer, Long> next =
                epochStarts.higherEntry(position.leaderEpoch().orElse(Integer.MAX_VALUE));
        return next == null ? position.offset() : Math.min(position.offset(), next.getValue());
    }
}
