// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Connection of a client to the cluster. Calls go to the leader if a broker has named it, else to
 * any broker. Makes one call at a time and does not retry.
 */
public final class SimDoor {
    private static final Duration DEADLINE = Duration.ofSeconds(5);

    private final SimWorld world;
    private final List<HostPort> brokers;
    private final ChannelFactory factory;
    private final Map<String, ManagedChannel> channels = new TreeMap<>();
    private HostPort door;

    SimDoor(SimWorld world, List<HostPort> brokers, ChannelFactory factory) {
        this.world = world;
        this.brokers = brokers;
        this.factory = factory;
        this.door = any();
    }

    private HostPort any() {
        return brokers.get(world.random().nextInt(brokers.size()));
    }

    public ManagedChannel channel() {
        return channels.computeIfAbsent(door.toString(), address -> factory.open(door));
    }

    /**
     * Calls the broker that is believed to lead, with a deadline. A failure may name the present
     * leader for the next call.
     */
    public <R> void call(
            Function<Channel, ListenableFuture<R>> call,
            Consumer<R> answered,
            Consumer<Optional<LogFailure>> failed) {
        Futures.addCallback(
                call.apply(ClientInterceptors.intercept(channel(), new WithDeadline())),
                new FutureCallback<R>() {
                    @Override
                    public void onSuccess(R response) {
                        answered.accept(response);
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        Optional<LogFailure> said = StatusTranslator.fromException(failure);
                        moveOn(said);
                        failed.accept(said);
                    }
                },
                Runnable::run);
    }

    private final class WithDeadline implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(method, options.withDeadline(factory.deadlineAfter(DEADLINE)));
        }
    }

    /** Turns to the next broker, as a stock channel does that its broker refuses. */
    public void rotate() {
        door = brokers.get((brokers.indexOf(door) + 1) % brokers.size());
    }

    public void moveOn(Optional<LogFailure> said) {
        String leader = said.map(each -> each.metadata().get("leader_address")).orElse(null);
        door = leader == null ? any() : HostPort.parse(leader);
    }
}
