// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Process on simulated time. Its executors can be paused and ended together, as SIGSTOP and SIGKILL
 * do. Time continues during a pause, but no task runs. Tasks that became due in the pause run after
 * it. After the end of the process, no task runs.
 *
 * <p>{@code onFailure} receives each exception from a task, unless the process ended during that
 * task.
 */
public final class SimulatedProcess {
    private static final int LONGEST_HOP_NANOS = 50_000;

    private final SimulatedScheduler scheduler;
    private final String name;
    private final Consumer<Throwable> onFailure;
    private final List<Runnable> held = new ArrayList<>();
    private BooleanSupplier isOver = () -> false;
    private boolean paused;
    private boolean ended;

    public SimulatedProcess(
            SimulatedScheduler scheduler, String name, Consumer<Throwable> onFailure) {
        this.scheduler = scheduler;
        this.name = name;
        this.onFailure = onFailure;
    }

    /** Returns a new thread of this process. */
    public SimulatedExecutor executor(String threadName) {
        return new SimulatedExecutor(this, name + "/" + threadName);
    }

    /**
     * Returns a thread whose tasks start with a random delay of up to {@code atMost}, as on a slow
     * disk.
     */
    public SimulatedExecutor slowExecutor(String threadName, Duration atMost) {
        return new SimulatedExecutor(this, name + "/" + threadName, atMost);
    }

    public void pause() {
        paused = true;
    }

    /** Ends a pause. Returns false if there was none. */
    public boolean resume() {
        if (!paused) {
            return false;
        }
        paused = false;
        List<Runnable> due = List.copyOf(held);
        held.clear();
        due.forEach(turn -> scheduler.afterNanos(hopNanos(), () -> run(turn)));
        return true;
    }

    /** Ends the process. It cannot start again. */
    public void end() {
        ended = true;
        held.clear();
    }

    public boolean isPaused() {
        return paused;
    }

    /**
     * Sets a condition that also ends the process, even in the middle of a task. For example, the
     * power is off.
     */
    public void endsWhen(BooleanSupplier over) {
        isOver = over;
    }

    public boolean hasEnded() {
        if (!ended && isOver.getAsBoolean()) {
            end();
        }
        return ended;
    }

    SimulatedScheduler scheduler() {
        return scheduler;
    }

    /** Returns a random time for passing a task to another thread. */
    long hopNanos() {
        return 1L + scheduler.random().nextInt(LONGEST_HOP_NANOS);
    }

    void after(long delayNanos, Runnable turn) {
        if (!hasEnded()) {
            scheduler.afterNanos(delayNanos, () -> run(turn));
        }
    }

    private void run(Runnable turn) {
        if (hasEnded()) {
            return;
        }
        if (paused) {
            held.add(turn);
        } else {
            turn.run();
        }
    }

    void failed(Throwable failure) {
        if (!hasEnded()) {
            onFailure.accept(failure);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
