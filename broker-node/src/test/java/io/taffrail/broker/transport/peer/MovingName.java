// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import io.grpc.EquivalentAddressGroup;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import io.taffrail.model.HostPort;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;

/**
 * Name whose address a test changes. Each resolver keeps its first answer, as gRPC's resolver of
 * DNS names does for 30 s. Thread-safe.
 */
final class MovingName extends NameResolverProvider implements AutoCloseable {
    private volatile HostPort address;

    MovingName(HostPort address) {
        this.address = address;
    }

    /** Opens a channel to this name. */
    ManagedChannel channel() {
        NameResolverRegistry.getDefaultRegistry().register(this);
        return NettyChannelBuilder.forTarget("moving:///name")
                .usePlaintext()
                .disableRetry()
                .build();
    }

    void moveTo(HostPort other) {
        address = other;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new NameResolver() {
            @Override
            public String getServiceAuthority() {
                return "name";
            }

            @Override
            public void start(Listener2 channel) {
                var found =
                        new EquivalentAddressGroup(
                                new InetSocketAddress(address.host(), address.port()));
                channel.onResult(
                        ResolutionResult.newBuilder()
                                .setAddressesOrError(StatusOr.fromValue(List.of(found)))
                                .build());
            }

            @Override
            public void shutdown() {}
        };
    }

    @Override
    public String getDefaultScheme() {
        return "moving";
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 0; // never the default
    }

    @Override
    public void close() {
        NameResolverRegistry.getDefaultRegistry().deregister(this);
    }
}
