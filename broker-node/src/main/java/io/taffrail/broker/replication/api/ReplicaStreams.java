// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

/** Streams that bring entries from leaders to the replicas that follow them. Must not block. */
public interface ReplicaStreams {
    /** Starts to follow, until the replica's epoch {@link ReplicationTarget#isOver is over}. */
    void follow(ReplicationTarget target);
}
