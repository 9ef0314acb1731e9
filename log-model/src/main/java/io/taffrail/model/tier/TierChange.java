// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import io.taffrail.model.TopicId;
import java.util.UUID;

/**
 * Describes one change to the metadata about tiered storage and backups ({@code
 * TieredStorageMetadata}). A tier is the folder of one topic in the object store.
 */
public sealed interface TierChange {
    /** Change of the store that all brokers must use (S13). */
    record StoreAdopted(UUID storeId) implements TierChange {}

    /** Change for a topic that became tiered, or whose place has changed. Its states stay. */
    record TopicPlaced(TopicTier tier) implements TierChange {}

    /** Change for a topic that is no longer tiered. Its states are removed. */
    record TopicRemoved(TopicId topicId) implements TierChange {}

    /** Change of one partition. It does not raise the partition epoch. */
    record StateChanged(TopicId topicId, int partition, TierState state) implements TierChange {}

    /** Change for a tier whose objects must be deleted (S7). */
    record Retired(TierId tierId, long timeMs) implements TierChange {}

    /** Change for a retired tier whose deletion has its record in the store (S7). */
    record DeletionBegun(TierId tierId) implements TierChange {}

    /** Change for a retired tier that is known to be empty. */
    record Forgotten(TierId tierId) implements TierChange {}

    /** Change of the recovery points or of a restore. */
    record BackupChanged(BackupChange change) implements TierChange {}
}
