// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.taffrail.broker.transport.peer.PeerChannels.Use;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.testsupport.SilentPort;
import io.taffrail.testsupport.TestImages;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerChannelsTest {
    private static final HostPort ONE = new HostPort("one.invalid", 9650);
    private static final HostPort TWO = new HostPort("two.invalid", 9650);

    private final PeerChannels channels = new PeerChannels(new NettyChannelFactory());

    @AfterEach
    void close() {
        channels.close();
    }

    @Test
    void keepsOneConnectionForEachBrokerAndUse() {
        ManagedChannel channel = channels.channel(ONE, Use.FORWARD);

        assertThat(channels.channel(ONE, Use.FORWARD)).isSameAs(channel);
        assertThat(channels.channel(ONE, Use.CONTROL)).isNotSameAs(channel);
        assertThat(channels.channel(TWO, Use.FORWARD)).isNotSameAs(channel);
    }

    @Test
    void closesWhatLeadsToNoBroker() {
        ManagedChannel gone = channels.channel(ONE, Use.IN_SYNC);
        ManagedChannel kept = channels.channel(TWO, Use.IN_SYNC);

        channels.follow(MetadataImage.EMPTY.apply(TestImages.broker(2, TWO.host())));

        assertThat(gone.isShutdown()).isTrue();
        assertThat(kept.isShutdown()).isFalse();
        assertThat(channels.channel(ONE, Use.IN_SYNC)).isNotSameAs(gone);
    }

    @Test
    void opensNothingOnceClosed() {
        ManagedChannel channel = channels.channel(ONE, Use.CONTROL);

        channels.close();

        assertThat(channel.isShutdown()).isTrue();
        assertThatThrownBy(() -> channels.channel(ONE, Use.CONTROL))
                .isInstanceOf(IllegalStateException.class);
    }

    /**
     * gRPC pauses longer after each failure. A new call must not wait for the end of that pause.
     */
    @Test
    void reachesABrokerThatComesBackAfterManyFailures() throws Exception {
        HostPort address = FreePorts.next();
        ManagedChannel channel = channels.channel(address, Use.CONTROL);
        for (int i = 0; i < 20; i++) {
            assertThat(askHealth(address)).isEqualTo(Status.Code.UNAVAILABLE);
        }
        // An attempt from before the server's start may still fail.
        awaitEnd(ConnectivityState.CONNECTING, afterQueuedWork(channel));
        Server server = serve(address);
        try {
            assertThat(askHealth(address)).isEqualTo(Status.Code.OK);
        } finally {
            server.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        }
    }

    @Test
    void aWaitingCallReachesABrokerThatHasRegisteredAgain() throws Exception {
        HostPort address = FreePorts.next();
        channels.follow(registered(address, 1));
        try (SilentPort old = new SilentPort(address)) {
            var answer =
                    HealthGrpc.newFutureStub(channels.channel(address, Use.CONTROL))
                            .check(HealthCheckRequest.getDefaultInstance());
            old.holdOneAndLeave();
            Server server = serve(address);
            try {
                channels.follow(registered(address, 2));

                assertThat(answer).succeedsWithin(30, TimeUnit.SECONDS);
            } finally {
                server.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
            }
        }
    }

    @Test
    void looksTheNameUpAgainAfterTheConnectionHasEnded() throws Exception {
        HostPort first = FreePorts.next();
        HostPort second = FreePorts.next();
        Server before = serve(first);
        Server after = serve(second);
        try (MovingName name = new MovingName(first);
                PeerChannels named = new PeerChannels(address -> name.channel())) {
            ManagedChannel channel = named.channel(ONE, Use.CONTROL);
            assertThat(askHealth(channel)).isEqualTo(Status.Code.OK);
            before.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
            awaitEnd(ConnectivityState.READY, channel);
            name.moveTo(second);

            assertThat(askHealth(named.channel(ONE, Use.CONTROL))).isEqualTo(Status.Code.OK);
        } finally {
            before.shutdownNow();
            after.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        }
    }

    private static MetadataImage registered(HostPort address, long brokerEpoch) {
        return MetadataImage.EMPTY.apply(
                new MetadataChange.BrokerChanged(
                        new BrokerEntry(
                                1,
                                brokerEpoch,
                                new UUID(1, brokerEpoch),
                                List.of(new Endpoint(Endpoint.Kind.API, address)),
                                Optional.empty(),
                                List.of(
                                        new BrokerEntry.Directory(
                                                TestImages.directoryOf(1), false)),
                                1,
                                1,
                                "test",
                                0,
                                false,
                                false,
                                false,
                                false)));
    }

    private static Server serve(HostPort address) throws IOException {
        return NettyServerBuilder.forAddress(new InetSocketAddress(address.host(), address.port()))
                .addService(new HealthStatusManager().getHealthService())
                .build()
                .start();
    }

    private static void awaitEnd(ConnectivityState state, ManagedChannel channel) throws Exception {
        while (channel.getState(false) == state) {
            CompletableFuture<Void> changed = new CompletableFuture<>();
            channel.notifyWhenStateChanged(state, () -> changed.complete(null));
            changed.get(30, TimeUnit.SECONDS);
        }
    }

    private Status.Code askHealth(HostPort address) throws Exception {
        return askHealth(channels.channel(address, Use.CONTROL));
    }

    /**
     * Returns the channel when it has done what it was asked for. gRPC only queues a request to
     * connect again while another thread works on the channel. The callback passes the same queue.
     */
    private static ManagedChannel afterQueuedWork(ManagedChannel channel) throws Exception {
        CompletableFuture<Void> passed = new CompletableFuture<>();
        channel.notifyWhenStateChanged(ConnectivityState.SHUTDOWN, () -> passed.complete(null));
        passed.get(30, TimeUnit.SECONDS);
        return channel;
    }

    private static Status.Code askHealth(ManagedChannel channel) throws Exception {
        try {
            var _ =
                    HealthGrpc.newBlockingStub(afterQueuedWork(channel))
                            .withDeadlineAfter(30, TimeUnit.SECONDS)
                            .check(HealthCheckRequest.getDefaultInstance());
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }
}
