// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.Optional;

/**
 * Replica of a partition.
 *
 * @param directoryId UUID of the data directory on the broker
 * @param progress progress as the leader reported it; empty if it was not requested or the leader
 *     did not answer
 */
public record ReplicaDescription(
        int brokerId, String directoryId, State state, Optional<ReplicaProgress> progress) {
    /** States of a replica. */
    public enum State {
        UNKNOWN,
        /** Its broker is alive, and no fault is reported. */
        ONLINE,
        /** Its broker is fenced or its directory is offline. */
        OFFLINE,
        /**
         * The replica may lack records that it acknowledged, for example because its disk was
         * restored from an old copy.
         */
        SUSPECT,
        /** The replica reported damage in its log. */
        CORRUPT,
        /** Its directory was missing when its broker started. */
        LOST
    }
}
