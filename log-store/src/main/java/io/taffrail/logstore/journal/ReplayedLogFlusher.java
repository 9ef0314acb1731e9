// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Forces the logs to disk after the journal was replayed into them. It uses several threads, so
 * that the disk can merge their fsyncs.
 */
final class ReplayedLogFlusher {
    private static final int MAX_THREADS = 8;

    private final List<LogReplay> logs;
    private final List<CompletableFuture<Void>> results;
    private final AtomicInteger next = new AtomicInteger();

    ReplayedLogFlusher(Collection<LogReplay> logs) {
        this.logs = List.copyOf(logs);
        this.results = logs.stream().map(log -> new CompletableFuture<Void>()).toList();
    }

    /** Finishes all logs. The caller works too, so it never waits for a task that has not begun. */
    void run(Executor executor) throws IOException {
        for (int thread = 1; thread < Math.min(MAX_THREADS, logs.size()); thread++) {
            executor.execute(this::work);
        }
        work();
        try {
            CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw e;
        }
    }

    private void work() {
        for (int i = next.getAndIncrement(); i < logs.size(); i = next.getAndIncrement()) {
            try {
                logs.get(i).finish();
                results.get(i).complete(null);
            } catch (IOException | RuntimeException | Error e) {
                results.get(i).completeExceptionally(e);
            }
        }
    }
}
