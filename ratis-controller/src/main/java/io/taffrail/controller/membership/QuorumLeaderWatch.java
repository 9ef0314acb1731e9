// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.time.Duration;
import java.util.Optional;

/**
 * Reports once when this controller knows no leader of the quorum, and once when it knows one
 * again. Called by one thread, except {@link #missing}; times in nanoseconds.
 */
public final class QuorumLeaderWatch {
    private final long patience;
    private long knownAt;
    private volatile boolean missing;

    /**
     * @param patience maximum time for an election
     * @param now time at which a leader counts as known
     */
    public QuorumLeaderWatch(Duration patience, long now) {
        this.patience = patience.toNanos();
        this.knownAt = now;
    }

    /**
     * Checks whether there is a leader.
     *
     * @return a message for the operator, if something changed
     */
    public Optional<String> look(boolean known, long now) {
        if (known) {
            knownAt = now;
        }
        boolean before = missing;
        missing = !known && now - knownAt >= patience;
        if (missing == before) {
            return Optional.empty();
        }
        return Optional.of(
                missing
                        ? "this controller knows no leader: the active controller has not reached it, or"
                                + " there is none. 'taffrail cluster quorum' shows which. Without one,"
                                + " topics cannot be changed and partitions get no new leaders"
                        : "this controller knows a leader again");
    }

    /** Returns whether no leader has been known for longer than an election takes. */
    public boolean missing() {
        return missing;
    }
}
