// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

/**
 * Holds the offsets up to which retention and compaction have removed records from a leader's log.
 *
 * @param tombstoneHorizon offset below which tombstones may be missing (P22)
 * @param compactedEndOffset exclusive end of what the leader itself has compacted
 */
public record LogRemovals(long logStartOffset, long tombstoneHorizon, long compactedEndOffset) {
    /** Returns the offset below which no tombstone deletes a record that the log still has. */
    long appliedEndOffset() {
        return Math.max(logStartOffset, Math.max(tombstoneHorizon, compactedEndOffset));
    }
}
