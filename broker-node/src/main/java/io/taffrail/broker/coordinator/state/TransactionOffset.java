// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Position that a transaction stores (T6).
 *
 * @param fromOffset lowest offset that the group may have before
 * @param gapEndOffset highest such offset; the log has no record in between
 */
public record TransactionOffset(GroupPartitionPosition to, long fromOffset, long gapEndOffset) {

    public boolean continues(long storedOffset) {
        return fromOffset <= storedOffset && storedOffset <= gapEndOffset;
    }
}
