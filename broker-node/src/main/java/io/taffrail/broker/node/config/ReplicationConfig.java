// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.cluster.ReplicaLimits;
import java.time.Duration;

/**
 * Settings of the replication between brokers.
 *
 * @param lag time that a follower may stay behind its leader's log end before it is removed from
 *     the ISR
 * @param catchUpBytesPerSecond maximum rate at which this broker receives entries for all its
 *     replicas that are not in sync, unless a reassignment sets another limit; 0: no limit
 * @param limits numbers of replicas for which this node has room
 */
public record ReplicationConfig(Duration lag, long catchUpBytesPerSecond, ReplicaLimits limits) {}
