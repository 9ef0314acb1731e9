// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.errors;

import static io.taffrail.node.errors.PlainClient.refused;
import static io.taffrail.node.errors.ScriptedController.COMMITTED;
import static io.taffrail.node.errors.ScriptedController.address;
import static io.taffrail.node.errors.ScriptedController.name;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.Formation;
import io.taffrail.api.internal.v1.IntroduceRequest;
import io.taffrail.api.internal.v1.IntroduceResponse;
import io.taffrail.api.internal.v1.QuorumServiceGrpc;
import io.taffrail.api.v1.AddControllerRequest;
import io.taffrail.api.v1.ControllerRef;
import io.taffrail.api.v1.RemoveControllerRequest;
import io.taffrail.api.v1.TransferControllerLeadershipRequest;
import io.taffrail.controller.membership.QuorumChangeException;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.LogError;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Provokes the active controller's refusals of changes to the controllers' group. */
class QuorumErrorsTest {
    private static final int NEW = 4;
    private static final long SILENT_MS = 60_000;

    private final Newcomer newcomer = new Newcomer();
    private ScriptedController controller;
    private Server server;

    /** Controller that wants to join. Without an introduction, its calls fail. */
    private static final class Newcomer extends QuorumServiceGrpc.QuorumServiceImplBase {
        private volatile Optional<IntroduceResponse> introduction = Optional.empty();

        @Override
        public void introduce(
                IntroduceRequest request, StreamObserver<IntroduceResponse> responses) {
            introduction.ifPresentOrElse(
                    response -> {
                        responses.onNext(response);
                        responses.onCompleted();
                    },
                    () -> responses.onError(Status.UNAVAILABLE.asException()));
        }
    }

    @BeforeEach
    void start() throws IOException {
        controller = ScriptedController.start(FeatureLevel.MAX);
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(newcomer)
                        .build()
                        .start();
    }

    @AfterEach
    void close() {
        server.shutdownNow();
        controller.close();
    }

    @Test
    @Provokes(LogError.UNKNOWN_CONTROLLER)
    void changeOfANodeThatIsNoMember() {
        removing(9).is(LogError.UNKNOWN_CONTROLLER).says(name(9));
        refusal(transfer(TransferControllerLeadershipRequest.newBuilder().setNodeId(9)))
                .is(LogError.UNKNOWN_CONTROLLER);
        refusal(add(waiting()).setReplaces(ref(9))).is(LogError.UNKNOWN_CONTROLLER);
    }

    @Test
    @Provokes(LogError.TOO_FEW_CONTROLLERS)
    void changeThatNeedsALargerGroup() {
        removing(1).is(LogError.TOO_FEW_CONTROLLERS);
        transferring().is(LogError.TOO_FEW_CONTROLLERS);
        controller.addFollower(2, COMMITTED, 0);
        refusal(add(waiting()).setReplaces(ref(2))).is(LogError.TOO_FEW_CONTROLLERS);
    }

    @Test
    @Provokes(LogError.CONTROLLER_UNREACHABLE)
    void memberOrNewcomerThatDoesNotAnswer() {
        refusal(request()).is(LogError.CONTROLLER_UNREACHABLE).with("node_ids", NEW);
        controller.addFollower(2, COMMITTED, SILENT_MS);
        transferring().is(LogError.CONTROLLER_UNREACHABLE);
        refusal(add(waiting())).is(LogError.CONTROLLER_UNREACHABLE).with("node_ids", 2);
    }

    @Test
    @Provokes(LogError.CONTROLLER_NOT_READY)
    void memberOrNewcomerThatNeedsMoreTime() {
        controller.addFollower(2, 0, 0);
        refusal(add(waiting())).is(LogError.CONTROLLER_NOT_READY).with("node_ids", 2);
        refusal(add(waiting().clearFormation()))
                .is(LogError.CONTROLLER_NOT_READY)
                .with("node_ids", NEW);
    }

    @Test
    @Provokes(LogError.WRONG_CONTROLLER)
    void requestThatNamesTheWrongNode() {
        refusal(add(waiting()).setNodeId(5)).is(LogError.WRONG_CONTROLLER).says(name(NEW));
        refusal(add(waiting()).setReplaces(ref(NEW))).is(LogError.WRONG_CONTROLLER).says("itself");
    }

    @Test
    @Provokes(LogError.CONTROLLER_EXISTS)
    void memberWithAnotherDisk() {
        controller.addFollower(NEW, COMMITTED, 0);
        RaftPeerName wiped = new RaftPeerName(NEW, name(5).directoryId());
        refusal(add(waiting().setPeerId(wiped.toString())))
                .is(LogError.CONTROLLER_EXISTS)
                .with("directory_id", name(NEW).directoryId());
    }

    @Test
    @Provokes(LogError.CONTROLLER_MISCONFIGURED)
    void newcomerOfAnotherClusterOrWithAnotherAddressOfTheLeader() {
        refusal(
                        add(
                                waiting()
                                        .setFormation(
                                                Formation.newBuilder()
                                                        .setClusterId(
                                                                new UUID(0xc, 2).toString()))))
                .is(LogError.CONTROLLER_MISCONFIGURED)
                .says("empty data.dir");
        String longName = "taffrail-1.taffrail-nodes.production.svc.cluster.local";
        refusal(add(waiting().setControllers(0, "1@%s:9651/%<s:9650".formatted(longName))))
                .is(LogError.CONTROLLER_MISCONFIGURED)
                .says(longName, "the address of node 1 cannot be changed");
    }

    @Test
    @Provokes(LogError.NODE_TOO_OLD)
    void newcomerOfAnOlderVersion() {
        refusal(add(waiting().setMaxFeatureLevel(FeatureLevel.MIN)))
                .is(LogError.NODE_TOO_OLD)
                .with("node_ids", NEW);
    }

    @Test
    @Provokes(LogError.QUORUM_CHANGE_FAILED)
    void changeThatRaftDoesNotMake() {
        controller.addFollower(2, COMMITTED, 0);
        controller.failGroupChanges(
                new QuorumChangeException(LogError.QUORUM_CHANGE_FAILED, "try again later", null));
        removing(2).is(LogError.QUORUM_CHANGE_FAILED).says("try again later");
        transferring().is(LogError.QUORUM_CHANGE_FAILED);
    }

    @Test
    void memberAtAnotherRaftAddress() {
        controller.addFollower(NEW, COMMITTED, 0);

        refusal(add(waiting()).setRaftAddress(address(5).toString()))
                .is(LogError.CONTROLLER_MISCONFIGURED)
                .says("cannot change");
    }

    @Test
    void invalidRequestNamesItsField() {
        refusal(request().clearApiAddress()).isInvalid("api_address");
        refusal(request().setApiAddress("host:port")).isInvalid("api_address");
        refusal(add(waiting()).setRaftAddress("host:port")).isInvalid("raft_address");
        refusal(request().setReplaces(ref(1).setDirectoryId("disk"))).isInvalid("replaces");
        refusal(remove(ref(1).setDirectoryId("disk"))).isInvalid("controller");
    }

    /** Returns the introduction of a newcomer that may join. */
    private static IntroduceResponse.Builder waiting() {
        return IntroduceResponse.newBuilder()
                .setPeerId(name(NEW).toString())
                .setRaftAddress(address(NEW).toString())
                .setApiAddress(address(NEW).toString())
                .addControllers("1@" + address(1) + "/" + address(1))
                .setRunning(true)
                .setFormation(Formation.newBuilder().setClusterId(ScriptedController.CLUSTER_ID))
                .setMaxFeatureLevel(FeatureLevel.MAX);
    }

    /** Returns the request to add the newcomer, which will introduce itself like this. */
    private AddControllerRequest.Builder add(IntroduceResponse.Builder introduction) {
        newcomer.introduction = Optional.of(introduction.build());
        return request();
    }

    private AddControllerRequest.Builder request() {
        return AddControllerRequest.newBuilder()
                .setNodeId(NEW)
                .setApiAddress("127.0.0.1:" + server.getPort());
    }

    private static ControllerRef.Builder ref(int nodeId) {
        return ControllerRef.newBuilder()
                .setNodeId(nodeId)
                .setDirectoryId(name(nodeId).directoryId().toString());
    }

    private static ChangeQuorumRequest.Builder remove(ControllerRef.Builder member) {
        return ChangeQuorumRequest.newBuilder()
                .setRemoveController(RemoveControllerRequest.newBuilder().setController(member));
    }

    private static ChangeQuorumRequest.Builder transfer(
            TransferControllerLeadershipRequest.Builder request) {
        return ChangeQuorumRequest.newBuilder().setTransferLeadership(request);
    }

    private ErrorAnswer removing(int nodeId) {
        return refusal(remove(ref(nodeId)));
    }

    private ErrorAnswer transferring() {
        return refusal(transfer(TransferControllerLeadershipRequest.newBuilder()));
    }

    private ErrorAnswer refusal(AddControllerRequest.Builder request) {
        return refusal(ChangeQuorumRequest.newBuilder().setAddController(request));
    }

    private ErrorAnswer refusal(ChangeQuorumRequest.Builder request) {
        return refused(() -> controller.changeQuorum(request));
    }
}
