// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.LogFailure;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Wraps a server call so that its responses count in the principal's quota of bytes out. While the
 * principal is over its quota, a stream looks slow, so that its handler reads no records. The
 * handler of Read does not ask whether the call is ready, so its response waits here. Thread-safe.
 */
final class ThrottledCall<Q, R> extends SimpleForwardingServerCall<Q, R>
        implements ThrottledSendQueue.Sender {
    private final Supplier<PrincipalThrottle> throttle;
    private final boolean isPaced;
    private final Runnable onReady;
    private final Consumer<LogFailure> refuse;
    private final ConnectionThrottle.SecuredConnection link;
    private final ClientMemory.HeldMemory memory;
    private R held; // null: none
    private Runnable heldClose = () -> {};
    private volatile boolean hasTurn;
    private volatile boolean released;

    /**
     * Creates the call.
     *
     * @param isPaced whether the caller pauses by itself after each response
     * @param onReady lets the handler send; called on the event loop
     * @param refuse ends the call; called on the event loop
     */
    ThrottledCall(
            ServerCall<Q, R> call,
            Supplier<PrincipalThrottle> throttle,
            boolean isPaced,
            Runnable onReady,
            Consumer<LogFailure> refuse) {
        super(call);
        this.throttle = throttle;
        this.isPaced = isPaced;
        this.onReady = onReady;
        this.refuse = refuse;
        this.link = call.getAttributes().get(ConnectionThrottle.KEY);
        this.memory = ClientMemory.holding(call.getAttributes());
    }

    @Override
    public boolean isReady() {
        return super.isReady()
                && (hasTurn
                        || (isPaced && throttle.get().hasCredit(PrincipalThrottle.Rate.BYTES_OUT))
                        || throttle.get().turns().isFree(this));
    }

    @Override
    public synchronized void sendMessage(R response) {
        if (released) {
            return;
        }
        if (!(response instanceof ReadResponse read) || read.getRecordsCount() == 0) {
            send(response);
        } else if (throttle.get().turns().tryTake(this, read.getSerializedSize())) {
            super.sendMessage(response);
        } else {
            held = response;
            memory.set(read.getSerializedSize());
        }
    }

    private void send(R response) {
        hasTurn = false;
        int bytes =
                response instanceof StreamResponse streamed
                        ? streamed.serializedBytes()
                        : ((MessageLite) response).getSerializedSize();
        throttle.get().take(PrincipalThrottle.Rate.BYTES_OUT, bytes);
        super.sendMessage(response);
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (released && status.isOk()) {
            // gRPC logs a stack trace for a unary call that succeeds without its response.
            super.close(Status.CANCELLED, trailers);
        } else if (held == null) {
            super.close(status, trailers);
        } else {
            heldClose = () -> super.close(status, trailers);
        }
    }

    @Override
    public void later(long nanos, Runnable task) {
        var _ = link.later(nanos, task);
    }

    @Override
    public void onTurn() {
        sendHeld();
        hasTurn = true;
        onReady.run();
        hasTurn = false;
    }

    private synchronized void sendHeld() {
        if (held != null) {
            R response = held;
            dropHeld();
            send(response);
            heldClose.run();
        }
    }

    private void dropHeld() {
        held = null;
        memory.set(0);
    }

    @Override
    public void onRefusal(LogFailure why) {
        if (!released) {
            refuse.accept(why);
        }
    }

    /** Called when the call has ended. */
    synchronized void release() {
        released = true;
        dropHeld();
        throttle.get().turns().leave(this);
    }
}
