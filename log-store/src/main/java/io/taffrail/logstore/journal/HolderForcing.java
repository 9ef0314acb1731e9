// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/** Forcing of the logs that have records in the journal, a few at a time. Thread-safe. */
final class HolderForcing {
    /** More would occupy the threads and the disk that the journal's own rounds need. */
    private static final int AT_A_TIME = 4;

    private final Queue<Journal.Holder> waiting;

    private HolderForcing(Collection<Journal.Holder> holders) {
        this.waiting = new ConcurrentLinkedQueue<>(holders);
    }

    /** Returns a future that completes when all logs are forced, and fails if one cannot be. */
    static CompletableFuture<Void> force(Collection<Journal.Holder> holders) {
        HolderForcing forcing = new HolderForcing(holders);
        return CompletableFuture.allOf(
                Stream.generate(forcing::lane)
                        .limit(AT_A_TIME)
                        .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> lane() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        forceNext(done);
        return done;
    }

    /** Chains no futures, because thousands of logs would exhaust the stack. */
    private void forceNext(CompletableFuture<Void> done) {
        for (Journal.Holder next = waiting.poll(); next != null; next = waiting.poll()) {
            CompletableFuture<Void> forced = next.force();
            if (!forced.isDone() || forced.isCompletedExceptionally()) {
                var unused =
                        forced.whenComplete(
                                (none, failure) -> {
                                    if (failure == null) {
                                        forceNext(done);
                                    } else {
                                        done.completeExceptionally(failure);
                                    }
                                });
                return;
            }
        }
        done.complete(null);
    }
}
