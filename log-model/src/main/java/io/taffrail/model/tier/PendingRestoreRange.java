// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import java.util.Optional;

/**
 * Names the offsets that each replica of a restored partition must download from a recovery point
 * before it becomes a leader or a follower (B13).
 *
 * @param copyOf name of the topic in the point, if the restored one has another (B23)
 */
public record PendingRestoreRange(
        BackupPoint source, long startOffset, long endOffset, Optional<String> copyOf) {
    /** Returns whether a log with these offsets has nothing left to fetch or to delete. */
    public boolean isMetBy(long logStartOffset, long logEndOffset) {
        return logStartOffset >= startOffset && logEndOffset >= endOffset;
    }
}
