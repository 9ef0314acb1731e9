// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.grpc.Context;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Tells the appends of a call that its client has cancelled it, so that they stop waiting. The
 * request of a cancelled call counts in no limit, so nothing may keep holding it. Thread-safe.
 */
final class AppendCancellation {
    private static final LogFailure ABANDONED =
            LogFailure.of(LogError.NOT_COMMITTED_IN_TIME, "the call was cancelled");

    private final BooleanSupplier isCancelled;
    private final CompletableFuture<Void> cancelled = new CompletableFuture<>();

    /**
     * @param isCancelled may return true before {@link #onCancel} is called
     */
    AppendCancellation(BooleanSupplier isCancelled) {
        this.isCancelled = isCancelled;
    }

    /** Follows the call that the present thread serves. */
    static AppendCancellation ofCurrentCall() {
        Context context = Context.current();
        AppendCancellation cancellation = new AppendCancellation(context::isCancelled);
        context.addListener(ended -> cancellation.onCancel(), Runnable::run);
        return cancellation;
    }

    boolean isCancelled() {
        return isCancelled.getAsBoolean();
    }

    void onCancel() {
        cancelled.complete(null);
    }

    /**
     * Returns a future that completes like {@code awaited}, or with {@code instead} when the client
     * cancels. The request of a cancelled call counts in no limit, so nothing may keep waiting with
     * it.
     */
    <V> CompletableFuture<V> unlessCancelled(
            CompletableFuture<V> awaited, Function<LogFailure, V> instead) {
        return awaited.isDone()
                ? awaited
                : awaited.applyToEither(
                        cancelled.thenApply(none -> instead.apply(ABANDONED)), value -> value);
    }
}
