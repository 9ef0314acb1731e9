// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Adapter from the futures of gRPC's unary calls to callbacks. An exception of a callback is
 * logged, whereas a stage of a {@code CompletableFuture} would hide it. Thread-safe.
 */
public final class GrpcFutures {
    private GrpcFutures() {}

    /** Runs one of the callbacks on the thread that ends the call, or at once if it has ended. */
    public static <R> void whenDone(
            ListenableFuture<R> call, Consumer<R> answered, Consumer<Throwable> failed) {
        whenDone(call, answered, failed, Runnable::run);
    }

    /** Runs one of the callbacks on {@code executor} when the call has ended. */
    public static <R> void whenDone(
            ListenableFuture<R> call,
            Consumer<R> answered,
            Consumer<Throwable> failed,
            Executor executor) {
        Futures.addCallback(
                call,
                new FutureCallback<R>() {
                    @Override
                    public void onSuccess(R response) {
                        answered.accept(response);
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        failed.accept(failure);
                    }
                },
                executor);
    }
}
