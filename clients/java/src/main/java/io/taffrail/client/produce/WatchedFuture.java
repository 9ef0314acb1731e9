// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Future that notes whether the application has seen its failure, or has added a stage that will
 * get it. A question that comes before the failure does not count. Thread-safe.
 *
 * <p>A blind stage never gets the failure, and only passes it on to its own future. So {@code
 * send(r).thenAccept(a)} has seen nothing, but {@code send(r).thenAccept(a).join()} has.
 */
class WatchedFuture<T> extends CompletableFuture<T> {
    private List<WatchedFuture<?>> stages = List.of(); // most records have none
    private int blindStages;
    private boolean seen;

    /**
     * Returns whether this future, or one that follows from it, has shown or will show a failure.
     */
    final boolean isSeen() {
        return anyFromHere(each -> each.seen || each.stages.size() > each.blindStages);
    }

    /**
     * Returns whether a thread or another future, such as that of {@code allOf}, waits for the
     * result. Call it before the completion, which removes them.
     */
    final boolean isAwaited() {
        return anyFromHere(each -> each.getNumberOfDependents() > each.blindStages);
    }

    /** Tests each future under its own monitor. Does not recurse, because chains can be long. */
    private boolean anyFromHere(Predicate<WatchedFuture<?>> test) {
        Set<WatchedFuture<?>> found = new HashSet<>();
        Deque<WatchedFuture<?>> open = new ArrayDeque<>(List.of(this));
        while (!open.isEmpty()) {
            WatchedFuture<?> next = open.remove();
            synchronized (next) {
                if (test.test(next)) {
                    return true;
                }
                next.stages.stream().filter(found::add).forEach(open::add);
            }
        }
        return false;
    }

    private synchronized void noteSeen() {
        seen = true;
    }

    /** Comes before the stage, so that there is no moment in which it counts as seeing. */
    private synchronized void expectBlindStage() {
        blindStages++;
    }

    private synchronized void add(WatchedFuture<?> stage) {
        if (stages.isEmpty()) {
            stages = new ArrayList<>(1);
        }
        stages.add(stage);
    }

    private synchronized void passOnTo(WatchedFuture<?> stage) {
        expectBlindStage();
        add(stage);
    }

    /** Called for each dependent stage, except those of {@code allOf} and {@code anyOf}. */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        WatchedFuture<U> stage = new WatchedFuture<>();
        add(stage);
        return stage;
    }

    @Override
    public T join() {
        try {
            return super.join();
        } catch (CompletionException e) {
            noteSeen();
            throw e;
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        try {
            return super.get();
        } catch (ExecutionException e) {
            noteSeen();
            throw e;
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return super.get(timeout, unit);
        } catch (ExecutionException e) {
            noteSeen();
            throw e;
        }
    }

    @Override
    public T getNow(T absent) {
        return isDone() ? join() : absent;
    }

    @Override
    public boolean isCompletedExceptionally() {
        boolean hasFailed = super.isCompletedExceptionally();
        if (hasFailed) {
            noteSeen();
        }
        return hasFailed;
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        expectTimer();
        return super.orTimeout(timeout, unit);
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        expectTimer();
        return super.completeOnTimeout(value, timeout, unit);
    }

    /** The JDK adds a stage that cancels the timer, unless the future is done. */
    private void expectTimer() {
        if (!isDone()) {
            expectBlindStage();
        }
    }

    /** Adds an action of the client itself. */
    final void onDone(BiConsumer<T, Throwable> action) {
        expectBlindStage();
        var unused = whenComplete(action);
    }

    @Override
    public <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> action) {
        expectBlindStage();
        return super.thenApply(action);
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> action) {
        expectBlindStage();
        return super.thenApplyAsync(action);
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(
            Function<? super T, ? extends U> action, Executor executor) {
        expectBlindStage();
        return super.thenApplyAsync(action, executor);
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
        expectBlindStage();
        return super.thenAccept(action);
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action) {
        expectBlindStage();
        return super.thenAcceptAsync(action);
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action, Executor executor) {
        expectBlindStage();
        return super.thenAcceptAsync(action, executor);
    }

    @Override
    public CompletableFuture<Void> thenRun(Runnable action) {
        expectBlindStage();
        return super.thenRun(action);
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable action) {
        expectBlindStage();
        return super.thenRunAsync(action);
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable action, Executor executor) {
        expectBlindStage();
        return super.thenRunAsync(action, executor);
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(
            Function<? super T, ? extends CompletionStage<U>> action) {
        return compose(action, super::thenCompose);
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> action) {
        return compose(action, super::thenComposeAsync);
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> action, Executor executor) {
        return compose(action, watched -> super.thenComposeAsync(watched, executor));
    }

    /** Lets a record that the action sends pass its failure on to the result, too. */
    private <U> CompletableFuture<U> compose(
            Function<? super T, ? extends CompletionStage<U>> action,
            Function<Function<T, CompletionStage<U>>, CompletableFuture<U>> addStage) {
        WatchedFuture<U> link =
                new WatchedFuture<>(); // the action may run before the result exists
        expectBlindStage();
        CompletableFuture<U> result =
                addStage.apply(
                        value -> {
                            CompletionStage<U> inner = action.apply(value);
                            if (inner instanceof WatchedFuture<?> watched) {
                                watched.passOnTo(link);
                            }
                            return inner;
                        });
        link.passOnTo((WatchedFuture<U>) result);
        return result;
    }
}
