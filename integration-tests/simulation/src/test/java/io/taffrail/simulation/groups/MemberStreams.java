// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.broker.transport.connection.ManualLifetime;
import io.taffrail.model.LogError;
import io.taffrail.simulation.SimBroker;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Join and Consume streams of all brokers. Gives each a lifetime, as a real server does. */
public final class MemberStreams {
    private final List<ManualLifetime> lifetimes = new ArrayList<>();
    private Optional<SimBroker> newest = Optional.empty();

    /** Returns the same services, whose streams of members have lifetimes. */
    public List<ServerServiceDefinition> watch(
            SimBroker broker, List<ServerServiceDefinition> services) {
        return services.stream().map(service -> watch(broker, service)).toList();
    }

    private ServerServiceDefinition watch(SimBroker broker, ServerServiceDefinition service) {
        if (!service.getServiceDescriptor().getName().equals(GroupServiceGrpc.SERVICE_NAME)) {
            return service;
        }
        return ServerInterceptors.intercept(
                service,
                new ServerInterceptor() {
                    @Override
                    public <Q, R> ServerCall.Listener<Q> interceptCall(
                            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                        boolean unary = call.getMethodDescriptor().getType() == MethodType.UNARY;
                        return next.startCall(unary ? call : withLifetime(broker, call), headers);
                    }
                });
    }

    private <Q, R> ServerCall<Q, R> withLifetime(SimBroker broker, ServerCall<Q, R> call) {
        ManualLifetime lifetime = new ManualLifetime();
        lifetimes.add(lifetime);
        newest = Optional.of(broker);
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public Attributes getAttributes() {
                return lifetime.attributes();
            }
        };
    }

    /** Returns how many streams were opened so far. */
    int opened() {
        return lifetimes.size();
    }

    /** Returns the broker of the stream that was opened last. */
    Optional<SimBroker> newestBroker() {
        return newest;
    }

    /** Ends the lifetimes of all streams: RECONNECT for their age, or SHUTTING_DOWN. */
    void endLifetimes(LogError why) {
        lifetimes.forEach(lifetime -> lifetime.end(why));
    }
}
