// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.connection.CallCloser;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Wraps a server call on a secured node, so that the access control can withhold responses or end
 * the call while its handler still runs. To the handler, an ended call looks cancelled.
 * Synchronized, because handlers answer from their own threads.
 */
final class SecuredServerCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Predicate<R> maySend;
    private final Consumer<Status> onClose;

    private boolean closed;
    private volatile Optional<LogFailure> ended = Optional.empty(); // by the gate

    SecuredServerCall(ServerCall<Q, R> call, Predicate<R> maySend, Consumer<Status> onClose) {
        super(call);
        this.maySend = maySend;
        this.onClose = onClose;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!closed) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(R response) {
        if (!closed && maySend.test(response)) {
            super.sendMessage(response);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!closed) {
            closed = true;
            onClose.accept(status);
            super.close(status, trailers);
        }
    }

    @Override
    public boolean isCancelled() {
        return hasEnded() || super.isCancelled();
    }

    /** Ends the call, which then looks cancelled. Returns false if it was closed already. */
    synchronized boolean end(LogFailure why) {
        if (closed) {
            return false;
        }
        ended = Optional.of(why);
        CallCloser.with(this, StatusTranslator.toException(why));
        return true;
    }

    boolean hasEnded() {
        return ended.isPresent();
    }

    Optional<LogFailure> endReason() {
        return ended;
    }
}
