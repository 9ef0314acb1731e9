// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/** Executor that a test can pause. */
final class GatedExecutor implements Executor {
    private final Executor workers;
    private final Queue<Runnable> held = new ArrayDeque<>();
    private boolean closed;

    GatedExecutor(Executor workers) {
        this.workers = workers;
    }

    /** Pauses the executor. Tasks wait until it opens. */
    synchronized void shut() {
        closed = true;
    }

    synchronized void open() {
        closed = false;
        held.forEach(workers::execute);
        held.clear();
    }

    synchronized int heldTasks() {
        return held.size();
    }

    @Override
    public synchronized void execute(Runnable task) {
        if (closed) {
            held.add(task);
        } else {
            workers.execute(task);
        }
    }
}
