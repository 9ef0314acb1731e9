// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Summary of a broker.
 *
 * @param brokerEpoch number of the broker's registration; each start of the broker creates a new
 *     one
 * @param address address for clients, {@code host:port}
 * @param rack empty if the broker has none
 * @param readOnly whether the broker rejects appends because its free disk space is down to the
 *     reserve
 * @param decommissioning whether all replicas are being moved off the broker
 * @param outOfSyncReplicaCount number of the broker's replicas that are not in sync, except those
 *     that a reassignment adds; always 0 in a {@link ClusterEvent}
 * @param safeToRemove whether the node can be stopped for good: it is not a controller, holds no
 *     replicas, and gets no new ones; always false in a {@link ClusterEvent}
 * @param removalObstacle why the node must not be removed yet; empty if it is safe, or if the
 *     cluster runs a version that does not report it
 * @param diskProblem cause and remedy if the data directory is offline, or if this is the answering
 *     broker and its disk hangs; otherwise empty
 */
public record BrokerSummary(
        int brokerId,
        long brokerEpoch,
        String address,
        String rack,
        State state,
        boolean readOnly,
        boolean decommissioning,
        int outOfSyncReplicaCount,
        boolean safeToRemove,
        String removalObstacle,
        String diskProblem) {

    /** States of a broker, as the controllers see it. */
    public enum State {
        UNKNOWN,
        /** Counts as dead, because it has just started, is silent, or has stopped. */
        FENCED,
        /** Alive. */
        ACTIVE,
        /** Transfers its leaderships to other brokers before it stops. */
        SHUTTING_DOWN
    }
}
