// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * Interceptor that gives each call of a trusted proxy the address of its real client, with port 0.
 * It limits such a client's calls in place of its connections, which only the proxy sees.
 * Thread-safe.
 */
public final class ProxiedCalls implements ServerInterceptor {
    /** Key of the proxy's address in the attributes of such a call. */
    public static final Attributes.Key<InetSocketAddress> PROXY =
            Attributes.Key.create("io.taffrail.broker.proxy");

    private static final Metadata.Key<String> FORWARDED_FOR =
            Metadata.Key.of("x-forwarded-for", Metadata.ASCII_STRING_MARSHALLER);

    private final TrustedProxies proxies;
    private final int maxCalls;
    private final Multiset<InetAddress> open = ConcurrentHashMultiset.create();

    public ProxiedCalls(TrustedProxies proxies, int maxCalls) {
        this.proxies = proxies;
        this.maxCalls = maxCalls;
    }

    /** Returns the client of a call that has come through a trusted proxy. */
    public static Optional<InetAddress> clientOf(ServerCall<?, ?> call) {
        return call.getAttributes().get(PROXY) == null
                ? Optional.empty()
                : Optional.of(addressOf(call).getAddress());
    }

    private static InetSocketAddress addressOf(ServerCall<?, ?> call) {
        return (InetSocketAddress) call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    }

    /**
     * Ends a call of a client that is above a limit. Its connection may serve other clients too.
     */
    public static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, String excess) {
        CallCloser.with(
                call,
                StatusTranslator.toException(
                        LogFailure.of(
                                LogError.OVERLOADED,
                                "the client at "
                                        + addressOf(call).getAddress().getHostAddress()
                                        + " "
                                        + excess)));
        return new ServerCall.Listener<>() {};
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Optional<InetAddress> named =
                Optional.ofNullable(headers.getAll(FORWARDED_FOR))
                        .flatMap(values -> proxies.clientOf(addressOf(call).getAddress(), values));
        if (named.isEmpty()) {
            return next.startCall(call, headers);
        }
        InetAddress client = named.get();
        ServerCall<Q, R> proxied = from(client, call);
        int others = open.add(client, 1);
        // gRPC cancels the context at every end of a call.
        Context.current().addListener(ended -> open.remove(client), Runnable::run);
        return others < maxCalls
                ? next.startCall(proxied, headers)
                : refuse(
                        proxied,
                        "has "
                                + maxCalls
                                + " open calls, as many as api.max.address.connections allows through a proxy");
    }

    private static <Q, R> ServerCall<Q, R> from(InetAddress client, ServerCall<Q, R> call) {
        Attributes attributes =
                call.getAttributes().toBuilder()
                        .set(PROXY, addressOf(call))
                        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, new InetSocketAddress(client, 0))
                        .build();
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public Attributes getAttributes() {
                return attributes;
            }
        };
    }
}
