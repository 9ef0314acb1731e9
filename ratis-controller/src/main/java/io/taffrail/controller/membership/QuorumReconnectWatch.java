// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.time.Duration;

/**
 * Decides when a quorum member drops its connections to the other members. Ratis never replaces
 * those on which it asks for votes. So a candidate would ask at the old address of a member that
 * has restarted, or wait up to two minutes for gRPC's next attempt. Called by one thread; times in
 * nanoseconds.
 */
public final class QuorumReconnectWatch {
    /** Time for which a member without a leader keeps its connections. Enough to open one. */
    private static final long PATIENCE = Duration.ofSeconds(3).toNanos();

    /** State of a member. */
    public enum Role {
        LEADER,
        FOLLOWER,
        WITHOUT_LEADER
    }

    private Role role = Role.WITHOUT_LEADER;
    private long term;
    private long since;

    public QuorumReconnectWatch(long now) {
        since = now;
    }

    /**
     * Returns whether to drop the connections now. A follower uses none, so it drops those of the
     * last election, and the next election begins with new ones.
     */
    public boolean look(Role presentRole, long presentTerm, long now) {
        boolean drop =
                switch (presentRole) {
                    case LEADER -> false;
                    case FOLLOWER -> role != Role.FOLLOWER || term != presentTerm;
                    case WITHOUT_LEADER -> now - since >= PATIENCE;
                };
        if (drop || presentRole != Role.WITHOUT_LEADER) {
            since = now;
        }
        role = presentRole;
        term = presentTerm;
        return drop;
    }
}
