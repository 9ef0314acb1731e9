// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import io.taffrail.model.cluster.ReplicaEntry;
import java.util.OptionalLong;

/**
 * Tells a partition's leader what its metadata says about other brokers: their broker epochs,
 * whether they are alive, and whether they may join an ISR or be elected.
 */
public interface ClusterMembers {
    /** Returns the broker epoch of a broker, alive or not, or empty if the broker is unknown. */
    OptionalLong brokerEpoch(int brokerId);

    /** Returns whether a broker is alive and not about to stop. */
    boolean isAlive(int brokerId);

    /**
     * Returns whether a replica could lead: its broker is alive and not about to stop, and its
     * directory is online. The controller elects only such replicas.
     */
    boolean serves(ReplicaEntry replica);

    /**
     * Returns whether a broker may join any ISR: it is alive, not about to stop, and not read-only.
     */
    boolean mayJoin(int brokerId);
}
