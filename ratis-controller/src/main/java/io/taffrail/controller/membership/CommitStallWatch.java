// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.time.Duration;

/**
 * Detects a Raft leader that cannot commit the entries in its log. This can happen although all
 * members are in contact: a disk may hang, or the sender to a follower that the majority needs. For
 * one thread; times in nanoseconds.
 */
public final class CommitStallWatch {
    private final long patience;
    private long committed;
    private long since;
    private boolean waiting;

    /**
     * @param patience maximum time for which the first uncommitted entry may stay the same
     */
    public CommitStallWatch(Duration patience) {
        this.patience = patience.toNanos();
    }

    /**
     * Checks the leader's log. Returns true if it has uncommitted entries, and none was committed
     * for too long.
     */
    public boolean standsStill(long committedIndex, long lastIndex, long now) {
        if (committedIndex >= lastIndex) {
            waiting = false;
        } else if (!waiting || committedIndex != committed) {
            waiting = true;
            committed = committedIndex;
            since = now;
        }
        return waiting && now - since >= patience;
    }

    /** Starts again. Called when this member no longer leads, or is about to step down. */
    public void reset() {
        waiting = false;
    }
}
