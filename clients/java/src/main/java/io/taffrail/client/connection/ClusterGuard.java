// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.ClusterIdHeader;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.WatchTopicsResponse;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Interceptor that keeps the calls of one channel within the client's cluster. It sends the pinned
 * id, which brokers check. Older brokers ignore it, so calls on a new connection also wait until
 * its broker has named the cluster. Thread-safe.
 */
final class ClusterGuard implements ClientInterceptor {
    /** Cause in the status of a call that never left the client, because this check failed. */
    static final class NotSent extends Exception {
        private static final long serialVersionUID = 1;
        private final StatusRuntimeException why;

        private NotSent(StatusRuntimeException why) {
            super(why.getCause() == null ? null : why.getCause().getMessage(), why.getCause());
            this.why = why;
        }
    }

    /** Cluster of the newest connection, which its local address identifies. */
    private record Peer(SocketAddress local, CompletableFuture<Optional<String>> clusterId) {}

    private final ClusterPin pin;
    private volatile Peer peer; // null before the first connection

    ClusterGuard(ClusterPin pin) {
        this.pin = pin;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(
                next.newCall(method, options.withCallCredentials(new Admission(next)))) {
            @Override
            public void start(ClientCall.Listener<R> listener, Metadata headers) {
                super.start(new Responses<>(this, listener), headers);
            }
        };
    }

    private CompletableFuture<Optional<String>> clusterOf(Attributes connection, Channel channel) {
        SocketAddress local = connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
        Peer known = peer;
        if (known == null
                || !Objects.equals(known.local(), local)
                || known.clusterId().isCompletedExceptionally()) {
            known = new Peer(local, ClusterIdQuery.ask(channel));
            peer = known; // a race only repeats the query
        }
        return known.clusterId();
    }

    /**
     * Check before a call. It has the form of credentials, because gRPC asks them when it has
     * chosen the connection, and lets them answer later.
     */
    private final class Admission extends CallCredentials {
        private final Channel channel;

        Admission(Channel channel) {
            this.channel = channel;
        }

        @Override
        public void applyRequestMetadata(
                RequestInfo request, Executor executor, MetadataApplier call) {
            Metadata headers = new Metadata();
            Optional<String> expected = pin.id();
            if (expected.isEmpty()) {
                call.apply(headers);
                return;
            }
            headers.put(ClusterIdHeader.KEY, expected.get());
            var unused =
                    clusterOf(request.getTransportAttrs(), channel)
                            .handle(this::refusal)
                            .thenAccept(
                                    refusal ->
                                            refusal.ifPresentOrElse(
                                                    why -> refuse(call, why),
                                                    () -> call.apply(headers)));
        }

        private Optional<StatusRuntimeException> refusal(
                Optional<String> found, Throwable failure) {
            return failure == null
                    ? found.flatMap(pin::check)
                    : Optional.of((StatusRuntimeException) failure);
        }

        /** Wraps the reason, because credentials can pass on neither every code nor trailers. */
        private void refuse(MetadataApplier call, StatusRuntimeException why) {
            call.fail(Status.UNAVAILABLE.withCause(new NotSent(why)));
        }
    }

    /** Listener that learns the cluster from responses, and drops those of another cluster. */
    private final class Responses<R> extends SimpleForwardingClientCallListener<R> {
        private final ClientCall<?, R> call;
        private Optional<StatusRuntimeException> foreign = Optional.empty();

        Responses(ClientCall<?, R> call, ClientCall.Listener<R> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onHeaders(Metadata headers) {
            learn(headers.get(ClusterIdHeader.KEY));
            super.onHeaders(headers);
        }

        @Override
        public void onMessage(R message) {
            if (message instanceof WatchTopicsResponse metadata) {
                learn(metadata.getClusterId());
            } else if (message instanceof DescribeClusterResponse cluster) {
                learn(cluster.getClusterId());
            }
            if (foreign.isEmpty()) {
                super.onMessage(message);
            }
        }

        private void learn(String found) {
            if (found == null || found.isEmpty() || foreign.isPresent()) {
                return;
            }
            if (peer == null) { // saves the query on the connection that brought the id
                peer =
                        new Peer(
                                call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                                CompletableFuture.completedFuture(Optional.of(found)));
            }
            foreign = pin.check(found);
            foreign.ifPresent(why -> call.cancel("the broker belongs to another cluster", why));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.getCause() instanceof NotSent held) {
                super.onClose(
                        held.why.getStatus().withCause(held),
                        Objects.requireNonNullElse(held.why.getTrailers(), trailers));
            } else if (foreign.isPresent()) {
                super.onClose(foreign.get().getStatus(), foreign.get().getTrailers());
            } else {
                super.onClose(status, trailers);
            }
        }
    }
}
