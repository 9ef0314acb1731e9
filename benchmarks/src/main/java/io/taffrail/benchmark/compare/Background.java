// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/** Threads that work beside a measurement. Closing stops them, and fails if one has failed. */
final class Background implements AutoCloseable {
    private final List<CompletableFuture<Void>> tasks = new ArrayList<>();
    private volatile boolean stopping;

    /** Runs a task on a new thread. It must end by itself, or when {@link #goesOn} is false. */
    void run(Runnable task) {
        tasks.add(
                CompletableFuture.runAsync(
                        task,
                        work -> {
                            Thread thread = new Thread(work, "background");
                            thread.setDaemon(true);
                            thread.start();
                        }));
    }

    /** Throws the failure of a task, if there is one. */
    void check() {
        tasks.forEach(task -> task.getNow(null));
    }

    boolean goesOn() {
        return !stopping;
    }

    static void sleepUntil(long nanos) {
        while (System.nanoTime() < nanos) {
            LockSupport.parkNanos(nanos - System.nanoTime());
        }
    }

    @Override
    public void close() {
        stopping = true;
        tasks.forEach(CompletableFuture::join);
    }
}
