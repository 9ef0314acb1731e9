// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import java.util.concurrent.CompletableFuture;

/**
 * Stops a replica from changing its log in a role (leader or follower) that has ended, and tracks
 * the changes that are still in progress. Closing the fence does not wait, because a change may
 * hang. The next role must wait for {@link #whenQuiet} instead (P1). Thread-safe.
 */
public final class RoleFence {
    private final CompletableFuture<Void> quiet = new CompletableFuture<>();
    private int changes; // in progress; guarded by this
    private volatile boolean closed;

    /** Returns whether a change may begin. If so, the caller must call {@link #exit} after it. */
    public synchronized boolean enter() {
        if (closed) {
            return false;
        }
        changes++;
        return true;
    }

    public void exit() {
        synchronized (this) {
            changes--;
        }
        review();
    }

    /** Lets no more changes begin. */
    public void close() {
        closed = true;
        review();
    }

    public boolean isClosed() {
        return closed;
    }

    /** Returns a future that completes when the fence is closed and its last change has ended. */
    public CompletableFuture<Void> whenQuiet() {
        return quiet;
    }

    private void review() {
        if (closed && isIdle()) {
            quiet.complete(null);
        }
    }

    private synchronized boolean isIdle() {
        return changes == 0;
    }
}
