// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicReference;

/**
 * One case, run by all libraries at the same time. They share its faults and waits, so it takes as
 * long as for one of them. Thread-safe.
 */
final class Round {
    /** Step that one thread takes for all. */
    interface Action {
        void run() throws Exception;
    }

    private final Method script;
    private final Stage stage;
    private final Phaser barrier;
    private final List<Run> runs = new CopyOnWriteArrayList<>();
    private final AtomicReference<Action> next = new AtomicReference<>();
    private volatile Throwable actionFailure;

    Round(Method script, Stage stage) {
        this.script = script;
        this.stage = stage;
        this.barrier =
                new Phaser() {
                    @Override
                    protected boolean onAdvance(int phase, int parties) {
                        act(next.getAndSet(() -> {}));
                        return false;
                    }
                };
        next.set(() -> {});
    }

    private void act(Action action) {
        try {
            action.run();
        } catch (Exception | AssertionError e) {
            actionFailure = e;
        }
    }

    String name() {
        return script.getName();
    }

    /** Returns whether no other case runs at the same time as this one. */
    boolean isAlone() {
        Case terms = script.getAnnotation(Case.class);
        return terms.alone() || terms.isLong();
    }

    /** Deletes the topics of this case. If it ran alone, also ends its faults. */
    void clear() throws Exception {
        if (isAlone()) {
            stage.clear();
            return;
        }
        for (String topic : stage.judge().topics()) {
            if (topic.equals(name()) || topic.startsWith(name() + ".")) {
                stage.judge().delete(topic);
            }
        }
    }

    Stage stage() {
        return stage;
    }

    List<Run> runs() {
        return runs;
    }

    /** Waits for all libraries that have not failed, and then runs the action once. */
    void together(Action action) {
        next.set(action);
        barrier.arriveAndAwaitAdvance();
        if (actionFailure != null) {
            throw new AssertionError(actionFailure); // without a text, so that its kind counts
        }
    }

    /** Runs the case, and returns the failures by the names of the libraries. */
    Map<String, Throwable> play(Map<Library, Adapter> adapters) throws InterruptedException {
        Map<String, Throwable> failures = new ConcurrentHashMap<>();
        adapters.forEach((library, adapter) -> runs.add(new Run(this, library, adapter)));
        barrier.bulkRegister(runs.size());
        List<Thread> threads = new ArrayList<>();
        for (Run run : runs) {
            threads.add(
                    new Thread(
                            () ->
                                    play(run)
                                            .ifPresent(
                                                    why -> failures.put(run.library().name(), why)),
                            run.name()));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        return failures;
    }

    private Optional<Throwable> play(Run run) {
        try {
            try {
                script.invoke(
                        script.getDeclaringClass()
                                .getDeclaredConstructor(Run.class)
                                .newInstance(run));
            } finally {
                barrier.arriveAndDeregister();
            }
            run.finish();
            return Optional.empty();
        } catch (InvocationTargetException e) {
            return Optional.of(e.getCause());
        } catch (Exception | AssertionError e) {
            return Optional.of(e);
        }
    }
}
