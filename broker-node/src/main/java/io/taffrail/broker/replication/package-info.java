// SPDX-License-Identifier: Apache-2.0
/**
 * Replicas of this broker: which partitions it leads or follows, and how their logs are opened,
 * maintained and repaired. Services reach them through {@link io.taffrail.broker.replication.api}.
 */
package io.taffrail.broker.replication;
