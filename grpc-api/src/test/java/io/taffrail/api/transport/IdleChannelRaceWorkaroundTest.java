// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The race lasts nanoseconds, so these tests let gRPC create the losing call through reflection. If
 * that fails with a new version, check whether the version still needs the workaround.
 */
class IdleChannelRaceWorkaroundTest {
    private static final ReadResponse ANSWER = ReadResponse.newBuilder().setTopicId("id").build();

    private final List<Context> contextsOfCalls = new ArrayList<>();
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new Answering())
                        .build()
                        .start();
        channel =
                SocketOptions.channel(new HostPort("127.0.0.1", server.getPort()), Optional.empty())
                        .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Test
    void grpcThrowsIfACallLosesTheRace() {
        assertThatIllegalStateException().isThrownBy(() -> read(newCall(losing(1))));
    }

    @Test
    void theInterceptorReplacesLosingCallsInTheirOwnContext() throws Exception {
        Channel guarded = ClientInterceptors.intercept(losing(2), new IdleChannelRaceWorkaround());
        Context own = Context.current().fork();

        assertThat(read(own.call(() -> newCall(guarded)))).isEqualTo(ANSWER);
        assertThat(contextsOfCalls).containsExactly(own, own, own);
    }

    @Test
    void theInterceptorPassesOtherMistakesOn() {
        read(newCall(channel)); // resolves the name
        var call = newCall(channel);
        call.start(new ClientCall.Listener<>() {}, new Metadata());

        assertThatIllegalStateException()
                .isThrownBy(() -> call.start(new ClientCall.Listener<>() {}, new Metadata()));
    }

    @Test
    void everyChannelHasTheInterceptor() {
        assertThat(newCall(channel).getClass().getEnclosingClass())
                .isEqualTo(IdleChannelRaceWorkaround.class);
    }

    private static ClientCall<ReadRequest, ReadResponse> newCall(Channel channel) {
        return channel.newCall(LogServiceGrpc.getReadMethod(), CallOptions.DEFAULT);
    }

    private static ReadResponse read(ClientCall<ReadRequest, ReadResponse> call) {
        return ClientCalls.blockingUnaryCall(call, ReadRequest.getDefaultInstance());
    }

    /** Returns the channel, whose first calls lose the race. */
    private Channel losing(int calls) {
        return ClientInterceptors.intercept(
                channel,
                new ClientInterceptor() {
                    @Override
                    public <Q, R> ClientCall<Q, R> interceptCall(
                            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                        contextsOfCalls.add(Context.current());
                        return contextsOfCalls.size() <= calls
                                ? losingCall(method, options)
                                : next.newCall(method, options);
                    }
                });
    }

    /** Creates a call as gRPC does once it has seen a resolution, although there is none. */
    @SuppressWarnings("unchecked")
    private <Q, R> ClientCall<Q, R> losingCall(MethodDescriptor<Q, R> method, CallOptions options) {
        try {
            Object inner = field(channel.getClass().getSuperclass(), "delegate").get(channel);
            Object real = field(inner.getClass(), "realChannel").get(inner);
            Method create =
                    real.getClass()
                            .getDeclaredMethod(
                                    "newClientCall", MethodDescriptor.class, CallOptions.class);
            create.setAccessible(true);
            return (ClientCall<Q, R>) create.invoke(real, method, options);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("gRPC creates its calls in another way", e);
        }
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static final class Answering extends LogServiceGrpc.LogServiceImplBase {
        @Override
        public void read(ReadRequest request, StreamObserver<ReadResponse> response) {
            response.onNext(ANSWER);
            response.onCompleted();
        }
    }
}
