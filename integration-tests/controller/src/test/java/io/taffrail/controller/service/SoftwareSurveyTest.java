// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.IntroduceRequest;
import io.taffrail.api.internal.v1.IntroduceResponse;
import io.taffrail.api.internal.v1.QuorumServiceGrpc;
import io.taffrail.controller.TestSettings;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SoftwareSurveyTest {
    private final List<Server> servers = new ArrayList<>();
    private final List<QuorumMember> members = new ArrayList<>();
    private final SoftwareSurvey survey =
            new SoftwareSurvey(() -> members, TestSettings.environment(why -> {}).connections());

    @AfterEach
    void stop() {
        servers.forEach(Server::shutdownNow);
    }

    private static RaftPeerName name(int nodeId) {
        return new RaftPeerName(nodeId, new DirectoryId(new UUID(9, nodeId)));
    }

    private void member(int nodeId, HostPort address, OptionalLong sinceContactMs) {
        members.add(
                new QuorumMember(name(nodeId), "", address.toString(), true, 7, sinceContactMs));
    }

    private void controller(int nodeId, IntroduceResponse.Builder software) throws IOException {
        IntroduceResponse introduction =
                software.setPeerId(name(nodeId).toString())
                        .setRaftAddress("c:1")
                        .setApiAddress("c:2")
                        .build();
        Server server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(
                                new QuorumServiceGrpc.QuorumServiceImplBase() {
                                    @Override
                                    public void introduce(
                                            IntroduceRequest request,
                                            StreamObserver<IntroduceResponse> out) {
                                        out.onNext(introduction);
                                        out.onCompleted();
                                    }
                                })
                        .build()
                        .start();
        servers.add(server);
        member(nodeId, new HostPort("127.0.0.1", server.getPort()), OptionalLong.of(1));
    }

    @Test
    void returnsTheSoftwareOfAllOtherControllers() throws IOException {
        member(1, FreePorts.next(), OptionalLong.empty());
        controller(
                2, IntroduceResponse.newBuilder().setMaxFeatureLevel(5).setSoftwareVersion("new"));
        controller(3, IntroduceResponse.newBuilder().setMaxFeatureLevel(6));
        assertThat(survey.ask().join())
                .containsExactly(new NodeSoftware(2, 5, "new"), new NodeSoftware(3, 6, ""));
    }

    @Test
    void failsIfAControllerDoesNotAnswer() throws IOException {
        controller(2, IntroduceResponse.newBuilder());
        HostPort closed = FreePorts.next();
        member(3, closed, OptionalLong.of(60_000));
        Throwable failure = survey.ask().handle((answers, thrown) -> thrown).join();
        assertThat(Status.fromThrowable(failure).getCode())
                .isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(Status.fromThrowable(failure).getDescription())
                .contains("do not answer, so their version is unknown: node 3 at " + closed);
    }
}
