// SPDX-License-Identifier: Apache-2.0
/**
 * Tiered partitions of a broker: what their leaders upload, commit and delete, and what their
 * readers get from the store. {@link io.taffrail.broker.replication.tier.TieredPartitionDecisions}
 * decides, and {@link io.taffrail.broker.replication.tier.TierLeadership} acts. The rules are in
 * {@code docs/internals/tier-rules.md}.
 */
package io.taffrail.broker.replication.tier;
