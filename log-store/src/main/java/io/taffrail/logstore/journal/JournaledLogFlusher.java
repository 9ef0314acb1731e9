// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Forces to disk the logs that have records in the journal, a few at a time, for a checkpoint of
 * the journal. Forcing all at once would keep the disk busy for so long that every acknowledgement
 * waits. Thread-safe; logs are called without this object's lock.
 */
final class JournaledLogFlusher {
    /** More would occupy the threads and the disk that the journal's own rounds need. */
    private static final int AT_A_TIME = 4;

    private final List<Journal.JournaledLog> holders;
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    // Numbers of logs, guarded by this
    private int due;
    private int started;
    private int finished;

    JournaledLogFlusher(List<Journal.JournaledLog> holders) {
        this.holders = holders;
        if (holders.isEmpty()) {
            done.complete(null);
        }
    }

    List<Journal.JournaledLog> holders() {
        return holders;
    }

    /** Returns a future that completes when all logs are forced, and fails if one cannot be. */
    CompletableFuture<Void> done() {
        return done;
    }

    /** Starts to force a share of the logs, from 0 to 1, and at least one. Does not block. */
    void forceUpTo(double share) {
        int count = (int) Math.min(holders.size(), 1 + Math.max(0, share) * holders.size());
        synchronized (this) {
            due = Math.max(due, count);
        }
        forceDue();
    }

    /** Chains no futures, because thousands of logs would exhaust the stack. */
    private void forceDue() {
        for (var next = take(); next.isPresent(); next = take()) {
            CompletableFuture<Void> forced = next.get().force();
            boolean waits = !forced.isDone();
            var _ =
                    forced.whenComplete((none, failure) -> {
                        finish(failure);
                        if (waits) {
                            forceDue();
                        }
                    });
        }
    }

    private synchronized Optional<Journal.JournaledLog> take() {
        return started < due && started - finished < AT_A_TIME
                ? Optional.of(holders.get(started++))
                : Optional.empty();
    }

    private void finish(Throwable failure) {
        if (failure != null) {
            done.completeExceptionally(failure); // before the count lets another thread complete it
        }
        if (countFinished() == holders.size()) {
            done.complete(null);
        }
    }

    private synchronized int countFinished() {
        return ++finished;
    }
}
