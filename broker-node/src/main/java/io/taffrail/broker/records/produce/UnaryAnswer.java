// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.connection.CallCloser;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.model.Futures;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answer to a unary call. It is sent once, from any thread. Later answers are dropped, and so is an
 * answer to a client that has gone. Thread-safe.
 */
final class UnaryAnswer<T> {
    private static final Logger LOG = LoggerFactory.getLogger(UnaryAnswer.class);

    private final ServerCall<?, T> call;
    private final ProduceObserver observer;
    private final AtomicBoolean given = new AtomicBoolean();
    private final AppendCancellation cancellation;

    UnaryAnswer(ServerCall<?, T> call, ProduceObserver observer) {
        this.call = call;
        this.observer = observer;
        this.cancellation = new AppendCancellation(call::isCancelled);
    }

    AppendCancellation cancellation() {
        return cancellation;
    }

    /** Runs {@code handler} once a check has passed, or rejects the call with its refusal. */
    void afterCheck(CompletableFuture<Optional<LogFailure>> refusal, Runnable handler) {
        var _ =
                cancellation
                        .unlessCancelled(refusal, Optional::of)
                        .thenAccept(why ->
                                why.map(StatusTranslator::toStatus)
                                        .ifPresentOrElse(this::reject, handler))
                        .exceptionally(thrown -> {
                            reject(thrown);
                            return null;
                        });
    }

    void give(T response) {
        if (mayBeGiven()) {
            call.sendHeaders(new Metadata());
            call.sendMessage(response);
            call.close(io.grpc.Status.OK, new Metadata());
        }
    }

    void reject(Status why) {
        observer.failed(StatusTranslator.reason(why));
        fail(StatusTranslator.toException(why));
    }

    /**
     * Passes on errors that this broker or another node decided. Any other exception is a bug and
     * is logged.
     */
    void reject(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        switch (cause) {
            case RefusedException rejected -> reject(StatusTranslator.toStatus(rejected.failure()));
            case StatusRuntimeException answered -> {
                observer.failed(answered.getStatus().getCode().name());
                fail(answered);
            }
            case RejectedExecutionException _ ->
                    reject(StatusTranslator.toStatus(StreamFailure.noWorker()));
            default -> {
                String method = call.getMethodDescriptor().getFullMethodName();
                reject(StreamFailure.ofWrite(cause, method, LOG));
            }
        }
    }

    private void fail(StatusRuntimeException exception) {
        if (mayBeGiven()) {
            CallCloser.with(call, exception);
        }
    }

    private boolean mayBeGiven() {
        return given.compareAndSet(false, true) && !call.isCancelled();
    }
}
