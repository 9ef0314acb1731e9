// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Queues the tasks of one connection, so that it uses only a few worker threads at a time. More
 * tasks may run at once if their responses are small. A task counts as running until the
 * connection's event loop has seen its end, so workers cannot fill the memory with responses faster
 * than that loop counts them. Thread-safe.
 */
final class ConnectionWorkQueue {
    private static final int AT_ONCE = Math.max(4, Runtime.getRuntime().availableProcessors());

    /** Sum of the limits of all responses, up to which further tasks may run. */
    private static final int BYTES_AT_ONCE = 8 << 20;

    private record Task(Executor workers, Runnable work, int limitBytes) {}

    private final Executor loop;
    private final Queue<Task> waiting = new ArrayDeque<>(); // guarded by this
    private int running; // guarded by this
    private long runningBytes; // guarded by this

    ConnectionWorkQueue(Executor loop) {
        this.loop = loop;
    }

    /** Runs work whose response has at most {@code limitBytes}. */
    void execute(Executor workers, Runnable work, int limitBytes) {
        Task task = new Task(workers, work, limitBytes);
        synchronized (this) {
            if (!waiting.isEmpty() || !admit(task)) {
                waiting.add(task);
                return;
            }
        }
        start(task);
    }

    private synchronized boolean admit(Task task) {
        if (running >= AT_ONCE && runningBytes + task.limitBytes() > BYTES_AT_ONCE) {
            return false;
        }
        running++;
        runningBytes += task.limitBytes();
        return true;
    }

    private void start(Task task) {
        try {
            task.workers()
                    .execute(() -> {
                        try {
                            task.work().run();
                        } finally {
                            endTurn(task);
                        }
                    });
        } catch (RuntimeException | Error e) {
            endTurn(task);
            throw e;
        }
    }

    private void endTurn(Task task) {
        try {
            loop.execute(() -> startAfter(task));
        } catch (RejectedExecutionException e) {
            // The server has stopped, and its calls with it.
        }
    }

    private void startAfter(Task ended) {
        synchronized (this) {
            running--;
            runningBytes -= ended.limitBytes();
        }
        for (Task next = admitNext(); next != null; next = admitNext()) {
            start(next);
        }
    }

    private synchronized Task admitNext() {
        return !waiting.isEmpty() && admit(waiting.element()) ? waiting.remove() : null;
    }
}
