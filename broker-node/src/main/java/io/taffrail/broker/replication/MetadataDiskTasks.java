// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.taffrail.model.Futures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Runs the disk work that new metadata needs, such as opening a log, on other threads than the
 * metadata thread. Steps with the same name run in order. The metadata thread waits only as long as
 * steps keep finishing, so a published image is normally in effect, and a step that hangs delays
 * only its own log. Belongs to the metadata thread.
 */
final class MetadataDiskTasks {
    /** Time without a finished step after which the others continue in the background. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private static final String DIRECTORY = "/directory";
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /** Work that may wait for the disk. */
    interface Step {
        void run() throws IOException;
    }

    private final Executor threads;
    private final Map<String, CompletableFuture<?>> last = new LinkedHashMap<>();
    private final List<CompletableFuture<?>> unawaited = new ArrayList<>();

    MetadataDiskTasks(Executor threads) {
        this.threads = threads;
    }

    /** Starts a step after the earlier ones of that name, even if they fail. */
    void run(String name, Step step) {
        add(
                name,
                CompletableFuture.allOf(
                                last.getOrDefault(name, DONE), last.getOrDefault(DIRECTORY, DONE))
                        .exceptionally(earlier -> null)
                        .thenRunAsync(() -> runUnchecked(step), threads));
    }

    /** Starts a step on the directory of all logs. All later steps wait for it. */
    void runOnDirectory(Step step) {
        run(DIRECTORY, step);
    }

    /** Counts work that is already in progress as a step. */
    void include(String name, CompletableFuture<?> work) {
        if (!work.isDone()) {
            add(name, CompletableFuture.allOf(last.getOrDefault(name, DONE), work));
        }
    }

    private void add(String name, CompletableFuture<?> step) {
        last.put(name, step);
        unawaited.add(step);
    }

    private static void runUnchecked(Step step) {
        try {
            step.run();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    boolean isBusy(String name) {
        return !last.getOrDefault(name, DONE).isDone();
    }

    /** Returns the names of the steps whose end {@link #await} has not seen yet. */
    Set<String> names() {
        return Collections.unmodifiableSet(last.keySet());
    }

    /**
     * Waits for the steps that began since the last call, until none finishes for {@link
     * #PATIENCE}.
     *
     * @throws IOException if one of these steps or an earlier one has failed
     */
    void await() throws IOException {
        Semaphore finished = new Semaphore(0);
        for (CompletableFuture<?> step : unawaited) {
            var _ = step.whenComplete((none, thrown) -> finished.release());
        }
        int left = unawaited.size();
        unawaited.clear();
        while (left > 0
                && Uninterruptibles.tryAcquireUninterruptibly(
                        finished, PATIENCE.toNanos(), TimeUnit.NANOSECONDS)) {
            left--;
        }
        List<String> ended = last.keySet().stream().filter(name -> !isBusy(name)).toList();
        try {
            CompletableFuture.allOf(
                            ended.stream().map(last::remove).toArray(CompletableFuture<?>[]::new))
                    .join();
        } catch (CompletionException e) {
            Throwables.throwIfInstanceOf(Futures.causeOf(e), IOException.class);
            throw e;
        }
    }

    /** Waits for all steps, however long they take. Leaves their failures to {@link #await}. */
    void awaitAll() {
        last.values().forEach(step -> step.handle((none, thrown) -> null).join());
    }
}
