// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Queue of tasks that may wait for the same log. Only a few of them run at a time, in the order of
 * arrival, so a log that hangs occupies only a few threads. Thread-safe.
 */
public final class DiskQueue {
    /** Number of tasks after which a thread serves other queues first. */
    private static final int MAX_IN_A_ROW = 16;

    private record Task(Runnable work, Executor threads) {}

    private final int atOnce;
    private final Queue<Task> waiting = new ArrayDeque<>(0); // guarded by this
    private int running; // guarded by this

    /** Creates a queue that runs up to {@code atOnce} tasks at the same time. */
    public DiskQueue(int atOnce) {
        this.atOnce = atOnce;
    }

    /** Returns an executor whose tasks wait in this queue, and then run on {@code threads}. */
    public Executor on(Executor threads) {
        return work -> add(new Task(work, threads));
    }

    private void add(Task task) {
        synchronized (this) {
            if (running == atOnce) {
                waiting.add(task);
                return;
            }
            running++;
        }
        start(task);
    }

    private void start(Task task) {
        try {
            task.threads().execute(() -> runFrom(task));
        } catch (RuntimeException | Error e) {
            // The node stops, or cannot start a thread. The next task tries again.
            synchronized (this) {
                running--;
            }
            throw e;
        }
    }

    /** Runs a task, and those behind it that need no change of threads. */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    private void runFrom(Task first) {
        Task next = first;
        try {
            for (int i = 0;
                    i < MAX_IN_A_ROW && next != null && next.threads() == first.threads();
                    i++) {
                try {
                    next.work().run();
                } finally {
                    next = takeNext();
                }
            }
        } finally {
            if (next != null) {
                passOn(next);
            }
        }
    }

    private void passOn(Task task) {
        try {
            start(task);
        } catch (RejectedExecutionException e) {
            // The node has stopped, and the calls that wait for these tasks have ended.
        }
    }

    private synchronized Task takeNext() {
        Task next = waiting.poll();
        if (next == null) {
            running--;
        }
        return next;
    }
}
