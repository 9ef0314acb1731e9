// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import com.google.rpc.Status;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.protobuf.StatusProto;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.connection.InternalErrors;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/**
 * Serves a streaming call on which another broker sends one request after the other, instead of
 * starting a call for each. It is the server's side of {@code PooledCalls}. A failure ends the
 * stream. It ends with OK only while no request is in progress.
 */
public final class PooledCallHandler<Q, R> implements StreamHandler<Q> {
    private final String method;
    private final Function<Q, CompletableFuture<R>> handler;
    private final ServerStream<Q, R> stream;
    private CompletableFuture<R> latest; // null before the first question
    private boolean isAnswering;
    private boolean isEnding;

    private PooledCallHandler(
            String method, Function<Q, CompletableFuture<R>> handler, ServerStream<Q, R> stream) {
        this.method = method;
        this.handler = handler;
        this.stream = stream;
    }

    /**
     * Returns such a method. The future of an answer is cancelled if the call ends before it.
     *
     * @param fallback runs the tasks of streams that do not belong to an event loop
     */
    public static <Q, R> ServerMethodDefinition<Q, R> of(
            MethodDescriptor<Q, R> method,
            Function<Q, CompletableFuture<R>> handler,
            Executor fallback,
            ScheduledExecutorService timer) {
        return ServerMethodDefinition.create(
                method,
                (call, headers) -> {
                    ServerStream<Q, R> stream = new ServerStream<>(call, fallback, timer);
                    return stream.serve(
                            new PooledCallHandler<>(method.getFullMethodName(), handler, stream));
                });
    }

    @Override
    public void onRequest(Q request) {
        isAnswering = true;
        latest = handler.apply(request);
        stream.whenDone(latest, this::send, unsent -> {});
    }

    private void send(R answer) {
        isAnswering = false;
        stream.send(answer);
    }

    @Override
    public boolean proceed() {
        // The first question is always answered, so that a repeated one cannot be put off again.
        if (isEnding && latest != null && !isAnswering) {
            stream.end(Status.getDefaultInstance());
        }
        return !isAnswering && stream.isReady();
    }

    @Override
    public void onHalfClose() {
        isEnding = true;
        if (latest == null) {
            stream.end(Status.getDefaultInstance());
        }
    }

    @Override
    public void onLifetimeEnd(LogFailure why) {
        if (why.error() == LogError.RECONNECT) {
            isEnding = true;
        } else {
            stream.end(StatusTranslator.toStatus(why));
        }
    }

    @Override
    public void onTick() {}

    @Override
    public Status onException(Throwable thrown) {
        return StatusProto.fromThrowable(InternalErrors.toStatus(thrown, method));
    }

    @Override
    public void release() {
        if (isAnswering && latest != null) {
            latest.cancel(false);
        }
    }
}
