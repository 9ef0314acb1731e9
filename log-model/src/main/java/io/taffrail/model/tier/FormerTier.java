// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

/**
 * Names a folder in the object store (a tier) that a topic used before it was restored or its
 * cluster was recovered. The topic's manifests still refer to objects there.
 *
 * @param partitions number of partitions that the topic had at that time
 * @param takenOver whether an operator has told the next tier that the cluster of this one is gone
 */
public record FormerTier(TierId tierId, int partitions, boolean takenOver) {}
