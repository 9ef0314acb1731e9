// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.InternalMetadata;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.connection.RequestHeapEstimate;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.ToIntFunction;

/**
 * Limits the size of the message that a call is receiving. It refuses the call as soon as a message
 * grows above the limit, so that no more than the limit is buffered. It also counts the message in
 * {@link ClientMemory}.
 *
 * <p>gRPC's own limit is not enough: its answer has no details, and once response headers were
 * sent, the client sees CANCELLED without a reason. Used on the connection's event loop only.
 */
final class RequestSizeLimit extends ServerStreamTracer {
    private static final Context.Key<RequestSizeLimit> OF_CALL = Context.key("request-size");

    /** Size up to which a request is harmless, however many fields it has. */
    private static final int SMALL_BYTES = 128;

    /** Size of headers that the estimate for each stream includes. */
    private static final int USUAL_HEADER_BYTES = 2 << 10;

    private final int maxBytes;
    private final long maxParsedBytes;
    private final UnaryCallMemoryLimit pending;
    private final long headerBytes;
    private long admittedBytes; // guarded by this
    private ClientMemory.HeldMemory memory = ClientMemory.holding(Attributes.EMPTY);
    private boolean unary;
    private long keptBytes; // of a unary request, which its handler keeps until it answers
    private long bytes;
    private boolean closed;
    private boolean ended; // guarded by this
    private Runnable refusal = () -> {};

    private RequestSizeLimit(
            int maxBytes, long maxParsedBytes, UnaryCallMemoryLimit pending, Metadata headers) {
        this.pending = pending;
        this.headerBytes = Math.max(0, sizeOf(headers) - USUAL_HEADER_BYTES);
        this.maxBytes = maxBytes;
        this.maxParsedBytes = maxParsedBytes;
    }

    private static long sizeOf(Metadata headers) {
        long size = 0;
        for (byte[] part : InternalMetadata.serialize(headers)) {
            size += part.length;
        }
        return size;
    }

    /** Returns the factory with which a server measures all its calls. */
    static ServerStreamTracer.Factory limitedTo(
            ToIntFunction<String> maxBytesOfMethod,
            long maxParsedBytes,
            UnaryCallMemoryLimit pending) {
        return new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new RequestSizeLimit(
                        maxBytesOfMethod.applyAsInt(method), maxParsedBytes, pending, headers);
            }
        };
    }

    /** Returns the size for the call that is starting. */
    static RequestSizeLimit ofCurrentCall() {
        return OF_CALL.get();
    }

    /** Sets the action that ends the call if a message is too large. */
    void refuseWith(Runnable ending) {
        refusal = ending;
    }

    @Override
    public Context filterContext(Context context) {
        return context.withValues(OF_CALL, this, ClientMemory.OF_CALL, () -> memory);
    }

    @Override
    public void inboundMessage(int number) {
        bytes = 0;
    }

    @Override
    public void inboundWireSize(long more) {
        boolean fitted = bytes <= maxBytes;
        bytes += more;
        hold();
        if (fitted && bytes > maxBytes) {
            refusal.run();
        }
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
        memory = ClientMemory.holding(call.getAttributes());
        unary = call.getMethodDescriptor().getType().clientSendsOneMessage();
        hold();
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
        keptBytes += unary && plainBytes < 0 ? bytes : 0; // compressed until the client half-closes
        bytes = 0;
        hold();
    }

    @Override
    public void inboundUncompressedSize(long more) {
        keptBytes += unary ? more : 0;
        hold();
    }

    @Override
    public void streamClosed(Status status) {
        closed = true;
        hold();
    }

    private void hold() {
        memory.set(closed ? 0 : headerBytes + bytes + 2 * keptBytes); // as received, and parsed
    }

    private synchronized void take(
            MethodDescriptor<?, ?> method, long encodedBytes, long parsedBytes) {
        if (!ended) {
            admittedBytes += pending.admit(method, encodedBytes, parsedBytes);
        }
    }

    /**
     * Called, on any thread, when the call is answered or cancelled. Only the first call counts.
     */
    synchronized void onEnd(boolean cancelled) {
        if (!ended) {
            ended = true;
            pending.release(admittedBytes, cancelled);
        }
    }

    /** Returns the answer to a message that is too large. */
    static StatusRuntimeException exceeded(int maxBytes) {
        return StatusTranslator.toException(
                LogFailure.of(
                                LogError.REQUEST_TOO_LARGE,
                                "a message of this call is larger than "
                                        + maxBytes
                                        + " bytes (api.max.request.bytes, which a small heap lowers); send less at a time")
                        .with("limit", maxBytes));
    }

    /**
     * Returns the stream of a message, which throws if decompressing makes it too large.
     *
     * @throws StatusRuntimeException if the connection is being closed for its memory
     */
    InputStream limited(InputStream message) {
        if (memory.isEvicted()) {
            throw Status.RESOURCE_EXHAUSTED.asRuntimeException();
        }
        return message instanceof KnownLength ? message : new Limited(message, maxBytes);
    }

    /**
     * Allows a request to be parsed.
     *
     * @throws StatusRuntimeException if parsing makes it too large, or the node has no room for it
     *     now
     */
    void admit(ReceivedMessage request, MethodDescriptor<?, ?> method) {
        if (request.size() > SMALL_BYTES
                && method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
            long parsedBytes =
                    RequestHeapEstimate.of(
                            request.bytes(), schema.getMethodDescriptor().getInputType());
            if (parsedBytes > maxParsedBytes) {
                throw StatusTranslator.toException(
                        LogFailure.of(
                                LogError.REQUEST_TOO_LARGE,
                                "a message of this call has too many fields or too much text for this node's heap (-Xmx); send less at a time"));
            }
            take(method, request.size(), parsedBytes);
            inboundUncompressedSize(parsedBytes);
        }
    }

    private static final class Limited extends FilterInputStream {
        private final int maxBytes;
        private long read;

        Limited(InputStream message, int maxBytes) {
            super(message);
            this.maxBytes = maxBytes;
        }

        private int counted(int more) {
            read += Math.max(0, more);
            if (read > maxBytes) {
                throw exceeded(maxBytes);
            }
            return more;
        }

        @Override
        public int read() throws IOException {
            int next = super.read();
            counted(next < 0 ? 0 : 1);
            return next;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            return counted(super.read(into, from, length));
        }

        @Override
        public boolean markSupported() {
            return false;
        }
    }
}
