// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;
import java.util.Optional;

/**
 * Member of the controllers' Raft group.
 *
 * @param directoryId UUID of the node's data directory
 * @param raftAddress address for Raft, {@code host:port}
 * @param apiAddress address of the node's API, {@code host:port}
 * @param matchIndex log index up to which the member's log is known to match the leader's
 * @param lagEntries number of log entries that the member is behind the leader
 * @param sinceLastContact time since the leader last received a message from the member; empty for
 *     the leader itself
 */
public record QuorumPeer(
        int nodeId,
        String directoryId,
        Role role,
        String raftAddress,
        String apiAddress,
        long matchIndex,
        long lagEntries,
        Optional<Duration> sinceLastContact) {
    /** Roles of a member. */
    public enum Role {
        UNKNOWN,
        /** The active controller. */
        LEADER,
        /** Follows the leader and votes. */
        FOLLOWER,
        /** Copies the log and does not vote yet. */
        STAGED
    }
}
