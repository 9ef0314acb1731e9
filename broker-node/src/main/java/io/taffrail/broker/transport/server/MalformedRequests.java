// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SecurityLevel;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.MessageParts;
import io.taffrail.broker.transport.connection.CallCloser;
import io.taffrail.broker.transport.stream.ReceiveBuffers;
import java.util.Optional;

/**
 * Guard that ends calls with an invalid request: INVALID_ARGUMENT if it cannot be parsed, and
 * REQUEST_TOO_LARGE if it is too large. gRPC alone would answer the first with UNKNOWN and log a
 * stack trace, as for a bug of the server. For the second, see {@link RequestSizeLimit}.
 */
final class MalformedRequests {
    private MalformedRequests() {}

    /**
     * Returns the same service with the guard before each method.
     *
     * @param maxBytes maximum size of a request
     */
    static ServerServiceDefinition refusedBefore(
            ServerServiceDefinition service, int maxBytes, ReceiveBuffers buffers) {
        ServiceDescriptor named = service.getServiceDescriptor();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(named.getName())
                        .setSchemaDescriptor(named.getSchemaDescriptor());
        var guarded =
                service.getMethods().stream()
                        .map(method -> guarded(method, maxBytes, buffers))
                        .toList();
        guarded.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder built = ServerServiceDefinition.builder(descriptor.build());
        guarded.forEach(built::addMethod);
        return built.build();
    }

    private static <Q, R> ServerMethodDefinition<?, ?> guarded(
            ServerMethodDefinition<Q, R> definition, int maxBytes, ReceiveBuffers buffers) {
        MethodDescriptor<Q, R> method = definition.getMethodDescriptor();
        ServerCallHandler<Q, R> handler = definition.getServerCallHandler();
        ServerCallHandler<RequestParseResult<Q>, R> guard =
                (call, headers) -> {
                    GuardedCall<Q, R> guarded = new GuardedCall<>(call, method, maxBytes);
                    RequestSizeLimit.ofCurrentCall()
                            .refuseWith(() -> guarded.refuse(RequestSizeLimit.exceeded(maxBytes)));
                    return new GuardedListener<>(handler.startCall(guarded, headers), guarded);
                };
        return ServerMethodDefinition.create(
                method.toBuilder(
                                new RequestMarshaller<>(method, buffers),
                                method.getResponseMarshaller())
                        .build(),
                guard);
    }

    /**
     * Call as its handler sees it. After a refusal it looks cancelled. The methods that send are
     * synchronized, because handlers answer from their own threads while the event loop may refuse
     * the call.
     */
    private static final class GuardedCall<Q, R> extends ServerCall<Q, R> {
        private final ServerCall<RequestParseResult<Q>, R> call;
        private final MethodDescriptor<Q, R> method;
        private final RequestSizeLimit size = RequestSizeLimit.ofCurrentCall();
        private final int maxBytes;
        private final Optional<RequestSplitter<Q>> parts;
        private volatile boolean refused;

        GuardedCall(
                ServerCall<RequestParseResult<Q>, R> call,
                MethodDescriptor<Q, R> method,
                int maxBytes) {
            this.maxBytes = maxBytes;
            this.parts =
                    RequestSplitter.areTakenBy(method)
                            ? Optional.of(new RequestSplitter<>(call))
                            : Optional.empty();
            this.call = call;
            this.method = method;
        }

        synchronized void refuse(StatusRuntimeException answer) {
            refused = true;
            size.onEnd(false);
            CallCloser.with(call, answer);
        }

        @Override
        public void request(int messages) {
            parts.ifPresentOrElse(each -> each.request(messages), () -> call.request(messages));
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!refused) {
                if (parts.isPresent()) {
                    MessageParts.allow(headers, Math.min(MessageParts.MAX_BYTES, maxBytes));
                }
                call.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(R message) {
            if (!refused) {
                call.sendMessage(message);
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            size.onEnd(false);
            if (!refused) {
                call.close(status, trailers);
            }
        }

        @Override
        public boolean isReady() {
            return !refused && call.isReady();
        }

        @Override
        public boolean isCancelled() {
            return refused || call.isCancelled();
        }

        @Override
        public MethodDescriptor<Q, R> getMethodDescriptor() {
            return method;
        }

        @Override
        public void setOnReadyThreshold(int bytes) {
            call.setOnReadyThreshold(bytes);
        }

        @Override
        public void setMessageCompression(boolean enabled) {
            call.setMessageCompression(enabled);
        }

        @Override
        public void setCompression(String compressor) {
            call.setCompression(compressor);
        }

        @Override
        public SecurityLevel getSecurityLevel() {
            return call.getSecurityLevel();
        }

        @Override
        public Attributes getAttributes() {
            return call.getAttributes();
        }

        @Override
        public String getAuthority() {
            return call.getAuthority();
        }
    }

    private static final class GuardedListener<Q>
            extends ServerCall.Listener<RequestParseResult<Q>> {
        private final ServerCall.Listener<Q> listener;
        private final GuardedCall<Q, ?> call;
        private boolean cancelled;

        GuardedListener(ServerCall.Listener<Q> listener, GuardedCall<Q, ?> call) {
            this.listener = listener;
            this.call = call;
            call.parts.ifPresent(parts -> parts.deliverTo(this::deliver));
        }

        @Override
        public void onMessage(RequestParseResult<Q> received) {
            call.parts.ifPresentOrElse(parts -> parts.onMessage(received), () -> deliver(received));
        }

        private void deliver(RequestParseResult<Q> received) {
            if (call.refused) {
                return;
            }
            Q message;
            try {
                message = received.orRefuse();
            } catch (StatusRuntimeException e) {
                call.refuse(e);
                cancel();
                return;
            }
            listener.onMessage(message);
        }

        @Override
        public void onHalfClose() {
            call.parts.ifPresentOrElse(
                    parts -> parts.onHalfClose(this::halfClose), this::halfClose);
        }

        private void halfClose() {
            if (!call.refused) {
                listener.onHalfClose();
            }
        }

        private void cancel() {
            call.parts.ifPresent(RequestSplitter::release);
            if (!cancelled) {
                cancelled = true;
                listener.onCancel();
            }
        }

        @Override
        public void onCancel() {
            call.size.onEnd(true);
            cancel();
        }

        /** Reports a refused call as cancelled, because its handler did not complete it. */
        @Override
        public void onComplete() {
            call.size.onEnd(false);
            call.parts.ifPresent(RequestSplitter::release);
            if (call.refused) {
                cancel();
            } else {
                listener.onComplete();
            }
        }

        @Override
        public void onReady() {
            if (!call.refused) {
                listener.onReady();
            }
        }
    }
}
