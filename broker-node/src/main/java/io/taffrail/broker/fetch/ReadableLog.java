// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.api.v1.Isolation;
import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.logstore.transaction.Visibility;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Log of a leader as a reader with one isolation may see it. Fetch, Read, Consume and ListOffsets
 * learn only here where it ends, and which entries are hidden (T10, T11). Thread-safe.
 *
 * @param committedOnly whether records of open and aborted transactions are hidden
 */
record ReadableLog(PartitionLeader leader, boolean committedOnly) {

    static ReadableLog of(PartitionLeader leader, Isolation isolation) {
        return new ReadableLog(leader, isolation != Isolation.ISOLATION_READ_UNCOMMITTED);
    }

    /** Returns what is visible now, or empty while the high watermark is not known (P13). */
    Optional<Visibility> visibility() {
        if (committedOnly) {
            return leader.visibility();
        }
        OptionalLong highWatermark = leader.highWatermark();
        return highWatermark.isPresent()
                ? Optional.of(Visibility.allBelow(highWatermark.getAsLong()))
                : Optional.empty();
    }

    /** Returns what is visible now. That is nothing while the high watermark is not known. */
    Visibility visibleNow() {
        return visibility().orElseGet(() -> Visibility.allBelow(leader.logStartOffset()));
    }

    /** Returns the exclusive end, which responses call the high watermark. */
    long endOffset() {
        return visibleNow().endOffset();
    }
}
