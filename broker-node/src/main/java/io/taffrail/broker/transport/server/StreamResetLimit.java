// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.taffrail.broker.records.forward.ForwardedCalls;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.connection.ProxiedCalls;
import io.taffrail.model.Clock;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how many calls one connection may cancel in a time window. A cancelled call counts in no
 * quota and frees its stream at once, so a client could cause work without end (CVE-2023-44487).
 * gRPC's own limit does not fit, because it would also close the connection of a broker that passes
 * on the cancellations of all its clients. Thread-safe.
 */
final class StreamResetLimit extends ServerTransportFilter implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(StreamResetLimit.class);
    private static final Attributes.Key<Window> KEY =
            Attributes.Key.create("io.taffrail.broker.resets");
    private static final Duration WINDOW = Duration.ofSeconds(10);
    private static final int MIN_RESETS = 1_000;
    private static final int MAX_PROXIED_CLIENTS = 1_000;

    private final long maxResets;
    private final Clock clock;
    private final LoadingCache<InetAddress, Window> proxied =
            CacheBuilder.newBuilder()
                    .maximumSize(MAX_PROXIED_CLIENTS)
                    .build(CacheLoader.from(Window::new));

    /** Creates a limit that lets a client cancel all its streams twice in a window. */
    StreamResetLimit(int maxStreams, Clock clock) {
        this.maxResets = Math.max(MIN_RESETS, 2L * maxStreams);
        this.clock = clock;
    }

    /** Recent cancellations of a connection, or of a client behind a proxy. */
    private final class Window {
        private long beganNanos;
        private long resets;

        /** Counts a cancellation. Returns whether it is one too many. */
        synchronized boolean exceeds() {
            long now = clock.nanoTime();
            if (resets == 0 || now - beganNanos > WINDOW.toNanos()) {
                beganNanos = now;
                resets = 0;
            }
            return ++resets > maxResets;
        }

        synchronized boolean isExceeded() {
            return resets > maxResets && clock.nanoTime() - beganNanos <= WINDOW.toNanos();
        }
    }

    @Override
    public Attributes transportReady(Attributes connection) {
        return connection.toBuilder().set(KEY, new Window()).build();
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Optional<InetAddress> client = ProxiedCalls.clientOf(call);
        if (client.map(proxied::getIfPresent).filter(Window::isExceeded).isPresent()) {
            return ProxiedCalls.refuse(
                    call,
                    "has cancelled more than %d calls in %d s"
                            .formatted(maxResets, WINDOW.toSeconds()));
        }
        // Without TLS, a node cannot prove what it is. With TLS, the gate exempts its connection.
        if (client.isEmpty()
                && call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
                && (ForwardedCalls.isMarked(headers)
                        || UnaryCallMemoryLimit.isInternal(call.getMethodDescriptor()))) {
            return next.startCall(call, headers);
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onCancel() {
                client.map(proxied::getUnchecked)
                        .ifPresentOrElse(Window::exceeds, () -> count(call.getAttributes()));
                super.onCancel();
            }
        };
    }

    private void count(Attributes connection) {
        if (connection.get(KEY).exceeds() && connection.get(ClientMemory.KEY).evict()) {
            LOG.warn(
                    "closing the connection from {}, which has cancelled more than {} calls in {} s. If that client is not at fault, raise api.max.streams.per.connection",
                    connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                    maxResets,
                    WINDOW.toSeconds());
        }
    }
}
