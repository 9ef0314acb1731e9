// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.controller.service.ControllerExecutors;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** Threads of a controller, in addition to Raft's own. */
final class ControllerThreads implements AutoCloseable {
    private static final long CLOSE_SECONDS = 5;
    private static final int PROBES_AT_ONCE = 4; // each silent host keeps one busy

    private final ScheduledExecutorService loop =
            Executors.newSingleThreadScheduledExecutor(daemons("controller"));
    private final ExecutorService feed =
            Executors.newSingleThreadExecutor(daemons("metadata-feed"));
    private final ExecutorService probes =
            Executors.newFixedThreadPool(PROBES_AT_ONCE, daemons("controller-probe"));

    private final ScheduledExecutorService starter =
            Executors.newSingleThreadScheduledExecutor(daemons("controller-start"));

    private static ThreadFactory daemons(String name) {
        return Thread.ofPlatform().daemon().name(name).factory();
    }

    ControllerExecutors executors() {
        return new ControllerExecutors(loop, feed, probes);
    }

    /**
     * Returns the executor that forms the group, and starts and stops Raft. Its tasks may block.
     */
    ScheduledExecutorService starter() {
        return starter;
    }

    /** Stops all threads. Running tasks other than probes get {@code CLOSE_SECONDS} to finish. */
    @Override
    public void close() {
        probes.shutdownNow();
        for (ExecutorService executor : List.of(starter, loop, feed)) {
            stop(executor);
        }
    }

    private static void stop(ExecutorService executor) {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
