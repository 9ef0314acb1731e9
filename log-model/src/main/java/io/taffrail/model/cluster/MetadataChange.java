// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import io.taffrail.model.TopicId;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.tier.TierChange;
import java.util.OptionalLong;

/**
 * Change of the cluster's metadata. It has the complete new state of one item, or says that the
 * item was removed.
 */
public sealed interface MetadataChange {
    /** Change for a broker that was registered or has changed. */
    record BrokerChanged(BrokerEntry broker) implements MetadataChange {}

    /** Change for a broker that was unregistered. */
    record BrokerRemoved(int brokerId) implements MetadataChange {}

    /**
     * Change for a topic that was created or has changed. Its partitions follow in changes of their
     * own.
     */
    record TopicChanged(TopicEntry topic) implements MetadataChange {}

    /** Change for a topic that was deleted with all its partitions. */
    record TopicDeleted(TopicId topicId) implements MetadataChange {}

    /**
     * Change for a partition that was created or has changed. The partitions of a topic are created
     * in order, starting at 0.
     */
    record PartitionChanged(PartitionEntry partition) implements MetadataChange {}

    /** Change of the feature level, which an operator raises after an upgrade. */
    record FeatureLevelChanged(int featureLevel) implements MetadataChange {}

    /**
     * Change of the bandwidth limit for moves of replicas.
     *
     * @param bytesPerSecond maximum rate at which each broker receives data for all moves together;
     *     0 means no limit; empty means each broker's own setting
     */
    record MoveThrottleChanged(OptionalLong bytesPerSecond) implements MetadataChange {}

    /** Change of rules, quotas and users. */
    record AccessChanged(AccessChange change) implements MetadataChange {}

    /** Change of the tiers. */
    record TierChanged(TierChange change) implements MetadataChange {}
}
