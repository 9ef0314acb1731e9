// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;

/**
 * Opens the {@code ReplicaTier} through which a replica of a tiered topic reaches its records in
 * the object store.
 */
@FunctionalInterface
public interface ReplicaTiers {
    /** Returns the tier for a replica of a topic that is tiered in {@code image}. */
    ReplicaTier open(TopicPartition partition, MetadataImage image);
}
