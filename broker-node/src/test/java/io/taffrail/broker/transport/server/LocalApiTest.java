// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.broker.testing.ApiFixture;
import io.taffrail.broker.testing.RecordingObserver;
import io.taffrail.broker.testing.SampleCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LocalApiTest {
    private static final int MAX_REQUEST_BYTES = 1 << 16;
    private static final WatchTopicsRequest ORDERS =
            WatchTopicsRequest.newBuilder().addTopics("orders").build();

    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private ServerSocket otherEnd;
    private ApiFixture api;
    private Channel local;

    @BeforeEach
    void start() throws Exception {
        api =
                new ApiFixture(
                        SampleCluster.withTopic(SampleCluster.withBrokers(1), "orders", 1, 1),
                        new ApiLimits(
                                10,
                                10,
                                100,
                                MAX_REQUEST_BYTES,
                                Duration.ofHours(1),
                                Duration.ofSeconds(5),
                                TrustedProxies.NONE),
                        List.of());
        otherEnd = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client =
                new Bootstrap()
                        .group(loop)
                        .channel(NioSocketChannel.class)
                        .handler(new ChannelInboundHandlerAdapter())
                        .connect(otherEnd.getLocalSocketAddress())
                        .sync()
                        .channel();
        local = loop.submit(() -> api.server.connectLocally(client)).get();
    }

    @AfterEach
    void stop() throws IOException {
        api.close();
        otherEnd.close();
        loop.shutdownGracefully(0, 1_000, MILLISECONDS).syncUninterruptibly();
    }

    private RecordingObserver<WatchTopicsResponse> watch(
            LogServiceGrpc.LogServiceStub stub, WatchTopicsRequest request) {
        RecordingObserver<WatchTopicsResponse> watch = new RecordingObserver<>();
        stub.watchTopics(request, watch);
        return watch;
    }

    @Test
    void aCallIsAnsweredAndCountedWithoutAConnection() throws Exception {
        var cluster =
                AdminServiceGrpc.newFutureStub(local)
                        .describeCluster(DescribeClusterRequest.getDefaultInstance())
                        .get();

        assertThat(cluster.getBrokersCount()).isEqualTo(1);
        assertThat(api.endedCalls).containsExactly("taffrail.v1.AdminService/DescribeCluster OK");
        assertThat(api.server.openConnections()).isZero();
    }

    @Test
    void theDeadlineEndsBothSides() throws Exception {
        var watch =
                watch(LogServiceGrpc.newStub(local).withDeadlineAfter(200, MILLISECONDS), ORDERS);

        assertThat(Status.fromThrowable(watch.error()).getCode())
                .isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        assertThat(api.endedCalls).containsExactly("taffrail.v1.LogService/WatchTopics CANCELLED");
    }

    @Test
    void theLimitOfRequestsApplies() throws Exception {
        var large =
                WatchTopicsRequest.newBuilder()
                        .addAllTopics(Collections.nCopies(MAX_REQUEST_BYTES, "t"))
                        .build();

        assertThat(watch(LogServiceGrpc.newStub(local), large).error())
                .hasMessageContaining("api.max.request.bytes");
    }

    @Test
    void theStopOfTheServerEndsAStream() throws Exception {
        var watch = watch(LogServiceGrpc.newStub(local), ORDERS);
        assertThat(watch.next()).isNotNull();

        api.server.close();

        assertThat(watch.error()).hasMessageContaining("this broker is stopping");
    }
}
