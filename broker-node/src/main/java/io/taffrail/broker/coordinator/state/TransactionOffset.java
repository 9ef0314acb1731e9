// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Holds a position that a transaction commits for its consumer group, with the range in which the
 * stored position must lie before (T6).
 *
 * @param fromOffset lowest offset that the group may have before
 * @param gapEndOffset highest such offset; the log has no record in between
 */
public record TransactionOffset(GroupPartitionPosition to, long fromOffset, long gapEndOffset) {

    public boolean continues(long storedOffset) {
        return fromOffset <= storedOffset && storedOffset <= gapEndOffset;
    }
}
