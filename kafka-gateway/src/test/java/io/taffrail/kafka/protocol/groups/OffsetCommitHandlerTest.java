// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.kafka.cluster.GatewayBrokerChannels;
import io.taffrail.kafka.coordinator.KafkaGroupCoordinator;
import io.taffrail.kafka.memory.GatewayMemoryPlan;
import io.taffrail.kafka.protocol.SupportedKafkaApis;
import io.taffrail.kafka.protocol.session.GatewayServices;
import io.taffrail.kafka.protocol.session.KafkaSession;
import io.taffrail.kafka.protocol.session.RequestMetrics;
import io.taffrail.kafka.protocol.session.SignedInUsers;
import io.taffrail.kafka.server.KafkaListenerSecurity;
import io.taffrail.kafka.server.KafkaRequestProcessor;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.config.KafkaListener.Protocol;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a commit whose token the broker refuses, although the gateway still takes it for valid. */
class OffsetCommitHandlerTest {
    private static final RequestHeader HEADER =
            new RequestHeader(ApiKeys.OFFSET_COMMIT, (short) 7, "client", 1);

    private final EventLoopGroup threads =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private Server broker;
    private GatewayBrokerChannels brokers;

    private static final class RefusingGroups extends GroupServiceGrpc.GroupServiceImplBase {
        @Override
        public void commit(CommitRequest request, StreamObserver<CommitResponse> response) {
            response.onError(
                    StatusTranslator.toException(
                            LogFailure.of(LogError.BAD_CREDENTIALS, "the token expired")));
        }
    }

    @BeforeEach
    void start() throws IOException {
        broker =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new RefusingGroups())
                        .build()
                        .start();
        brokers =
                new GatewayBrokerChannels(
                        List.of(
                                new HostPort(
                                        InetAddress.getLoopbackAddress().getHostAddress(),
                                        broker.getPort())),
                        Optional.empty(),
                        1 << 20,
                        threads);
    }

    @AfterEach
    void stop() {
        brokers.close();
        broker.shutdownNow();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void clientKeepsItsCoordinatorAndSignsInAgainIfTheTokenIsItsOwn(boolean requiresSasl)
            throws Exception {
        KafkaRequestProcessor.Response response =
                session(requiresSasl).parse(commit()).start().get(30, TimeUnit.SECONDS);

        ByteBuf frame = response.encode(false).orElseThrow().skipBytes(Integer.BYTES);
        AbstractResponse answer = AbstractResponse.parseResponse(frame.nioBuffer(), HEADER);
        frame.release();
        assertThat(answer.errorCounts()).containsOnlyKeys(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(response.isLast()).isEqualTo(requiresSasl);
    }

    private KafkaSession session(boolean requiresSasl) {
        GatewayServices services =
                new GatewayServices(
                        SupportedKafkaApis.ALL,
                        Optional.of(brokers),
                        client -> brokers.recordsOn(client.eventLoop()),
                        Optional::empty,
                        Optional.empty(),
                        new SignedInUsers(),
                        null,
                        new KafkaGroupCoordinator(
                                "gateway", 1 << 20, KafkaGroupTranslator::report, threads.next()),
                        null,
                        null,
                        null,
                        new RequestMetrics(new SimpleMeterRegistry(), SupportedKafkaApis.ALL),
                        new GatewayMemoryPlan(256 << 20),
                        false);
        KafkaListenerSecurity entrance =
                new KafkaListenerSecurity(
                        Set.of(requiresSasl ? Protocol.SASL_PLAINTEXT : Protocol.PLAINTEXT),
                        Optional.empty());
        KafkaSession session = new KafkaSession(services, entrance, null, new EmbeddedChannel());
        session.authenticate(session.caller(), Long.MAX_VALUE, Optional.empty());
        return session;
    }

    private static ByteBuffer commit() {
        OffsetCommitRequestTopic topic =
                new OffsetCommitRequestTopic()
                        .setName("orders")
                        .setPartitions(List.of(new OffsetCommitRequestPartition()));
        OffsetCommitRequestData request =
                new OffsetCommitRequestData().setGroupId("shop").setTopics(List.of(topic));
        return new OffsetCommitRequest(request, HEADER.apiVersion()).serializeWithHeader(HEADER);
    }
}
