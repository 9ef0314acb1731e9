// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import java.util.Optional;

/**
 * Records in the cluster's metadata how much of a tiered partition is in the object store, and
 * which records the brokers may delete from their disks. None of its offsets ever falls.
 *
 * @param logStartOffset first offset that can be read, from the store or from a broker (S5)
 * @param localStartOffset offset below which replicas may delete their records (S4)
 * @param uploaded committed manifest, if there is one
 * @param outdated whether the state is from before a recovery, so that the store may have a later
 *     manifest (S16)
 */
public record TierState(
        long logStartOffset,
        long localStartOffset,
        Optional<ManifestPointer> uploaded,
        boolean outdated) {
    /** State of a partition whose leader has committed nothing yet. */
    public static final TierState NONE = new TierState(0, 0, Optional.empty(), false);

    /** Returns the offset at which the next upload begins. Replicas need no record below it. */
    public long uploadedEndOffset() {
        return Math.max(logStartOffset, uploaded.map(ManifestPointer::endOffset).orElse(0L));
    }

    /** Returns whether the committed manifest has records that are not deleted. */
    public boolean hasRemoteRecords() {
        return logStartOffset < uploadedEndOffset();
    }

    /** Returns whether the store may have the only copy of some records. */
    public boolean dependsOnStore() {
        return outdated || logStartOffset < localStartOffset;
    }

    public Optional<ObjectName> manifest() {
        return uploaded.map(ManifestPointer::manifest);
    }
}
