// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.connection;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Queue that lets one connection use a few worker threads at a time. A turn ends on the
 * connection's event loop, so workers cannot fill the memory with responses faster than that loop
 * counts them. Thread-safe.
 */
final class WorkerTurns {
    private static final int AT_ONCE = Math.max(4, Runtime.getRuntime().availableProcessors());

    private final Executor loop;
    private final Queue<Runnable> waiting = new ArrayDeque<>(); // guarded by this
    private int running; // guarded by this

    WorkerTurns(Executor loop) {
        this.loop = loop;
    }

    void execute(Executor workers, Runnable task) {
        Runnable start = () -> start(workers, task);
        synchronized (this) {
            if (running >= AT_ONCE) {
                waiting.add(start);
                return;
            }
            running++;
        }
        start.run();
    }

    private void start(Executor workers, Runnable task) {
        try {
            workers.execute(
                    () -> {
                        try {
                            task.run();
                        } finally {
                            endTurn();
                        }
                    });
        } catch (RuntimeException | Error e) {
            endTurn();
            throw e;
        }
    }

    private void endTurn() {
        try {
            loop.execute(this::startNext);
        } catch (RejectedExecutionException e) {
            // The server has stopped, and its calls with it.
        }
    }

    private void startNext() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
            if (next == null) {
                running--;
                return;
            }
        }
        next.run();
    }
}
