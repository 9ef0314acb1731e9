// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.AllocateProducerIdsRequest;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.RaftDirectory;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.testsupport.SilentPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the leader of a group of three. One other member is a fake, and the third is missing. */
@Tag("processes")
class StuckFollowerTest {
    private static final RaftPeerName SELF = new RaftPeerName(1, TestSettings.DIRECTORY);
    private static final RaftPeerName FOLLOWER =
            new RaftPeerName(2, new DirectoryId(new UUID(2, 2)));
    private static final RaftPeerName AWAY = new RaftPeerName(3, new DirectoryId(new UUID(3, 3)));
    private static final HostPort NOWHERE = new HostPort("127.0.0.1", 1);

    @TempDir private Path folder;

    /** Follower that stays in contact. On request, it drops all entries of the present term. */
    private static final class Follower extends RaftServerProtocolServiceImplBase {
        private long held = -1;
        private long term;
        private long stuckIn = -1;
        private boolean silent;

        synchronized void beStuck() {
            stuckIn = term;
        }

        synchronized void beSilent() {
            silent = true;
        }

        synchronized long held() {
            return held;
        }

        @Override
        public void requestVote(
                RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> reply) {
            reply.onNext(
                    RequestVoteReplyProto.newBuilder()
                            .setServerReply(success(request.getServerRequest()))
                            .setTerm(request.getCandidateTerm())
                            .build());
            reply.onCompleted();
        }

        @Override
        public StreamObserver<AppendEntriesRequestProto> appendEntries(
                StreamObserver<AppendEntriesReplyProto> replies) {
            return new StreamObserver<>() {
                @Override
                public void onNext(AppendEntriesRequestProto request) {
                    if (takes(request)) {
                        replies.onNext(reply(request));
                    }
                }

                @Override
                public void onError(Throwable t) {
                    // the leader opens another stream
                }

                @Override
                public void onCompleted() {
                    replies.onCompleted();
                }
            };
        }

        private synchronized boolean takes(AppendEntriesRequestProto request) {
            term = request.getLeaderTerm();
            if (silent) {
                return false;
            }
            if (request.getEntriesCount() > 0) {
                if (term == stuckIn) {
                    return false;
                }
                held = request.getEntries(request.getEntriesCount() - 1).getIndex();
            }
            return true;
        }

        private synchronized AppendEntriesReplyProto reply(AppendEntriesRequestProto request) {
            return AppendEntriesReplyProto.newBuilder()
                    .setServerReply(success(request.getServerRequest()))
                    .setTerm(request.getLeaderTerm())
                    .setResult(AppendResult.SUCCESS)
                    .setMatchIndex(held)
                    .setNextIndex(held + 1)
                    .setFollowerCommit(Math.min(held, request.getLeaderCommit()))
                    .setIsHearbeat(request.getEntriesCount() == 0)
                    .build();
        }

        private static RaftRpcReplyProto success(RaftRpcRequestProto request) {
            return RaftRpcReplyProto.newBuilder()
                    .setRequestorId(request.getRequestorId())
                    .setReplyId(request.getReplyId())
                    .setRaftGroupId(request.getRaftGroupId())
                    .setCallId(request.getCallId())
                    .setSuccess(true)
                    .build();
        }
    }

    /** Sends a change. The response does not matter. */
    private static void change(ControllerNode node) {
        node.services().stream()
                .filter(ControllerServiceImplBase.class::isInstance)
                .map(ControllerServiceImplBase.class::cast)
                .forEach(service ->
                        service.allocateProducerIds(
                                AllocateProducerIdsRequest.getDefaultInstance(), new NoAnswer()));
    }

    private static final class NoAnswer
            implements io.grpc.stub.StreamObserver<AllocateProducerIdsResponse> {
        @Override
        public void onNext(AllocateProducerIdsResponse response) {}

        @Override
        public void onError(Throwable t) {}

        @Override
        public void onCompleted() {}
    }

    /** P6: if no follower answers a leader, another one may have been elected. */
    @Test
    void aLeaderWithoutAnswersIsNotActiveAndWritesNothingToProveThatItIs() throws Exception {
        Follower follower = new Follower();
        Server server = serve(follower);
        ControllerSettings settings = TestSettings.alone(folder);
        form(settings, new HostPort("127.0.0.1", server.getPort()));
        try (ControllerNode node =
                ControllerNode.start(settings, TestSettings.environment(why -> {}))) {
            TestQuorum.await(node::active, "it leads with the follower");
            TestQuorum.await(() -> node.notReadyReasons().isEmpty(), "it is ready");
            long before = follower.held();
            for (int i = 0; i < 40; i++) { // longer than a proof lasts
                Thread.sleep(50);
                assertThat(node.active()).isTrue();
            }
            assertThat(follower.held() - before).as("entries to prove a majority").isLessThan(4);
            follower.beSilent();
            TestQuorum.await(() -> !node.active(), "no follower confirms that it leads");
            TestQuorum.await(node::isLeaderless, "the lack of a leader shows");
            assertThat(node.notReadyReasons()).as("a broker on this node stays ready").isEmpty();
        } finally {
            server.shutdownNow();
        }
    }

    /**
     * P6: otherwise it would lead without a majority, and its heartbeats would prevent an election.
     */
    @Test
    void aLeaderThatCommitsNothingStepsDown() throws Exception {
        Follower follower = new Follower();
        Server server = serve(follower);
        CompletableFuture<String> death = new CompletableFuture<>();
        ControllerSettings settings = TestSettings.alone(folder);
        form(settings, new HostPort("127.0.0.1", server.getPort()));
        try (ControllerNode node =
                ControllerNode.start(settings, TestSettings.environment(death::complete))) {
            TestQuorum.await(node::active, "it leads with the follower");
            follower.beStuck();
            change(node);
            TestQuorum.await(() -> !node.active(), "it leads no more, as it commits nothing");
            TestQuorum.await(node::active, "it leads again, in another term");
            assertThat(death).isNotDone();
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    void aCandidateReachesAMemberWhoseOldAddressDoesNotAnswer() throws Exception {
        HostPort address = FreePorts.next();
        ControllerSettings settings = TestSettings.alone(folder);
        form(settings, address);
        try (SilentPort old = new SilentPort(address);
                ControllerNode node =
                        ControllerNode.start(settings, TestSettings.environment(why -> {}))) {
            old.holdOneAndLeave();
            Server server = serve(new Follower(), old.socketAddress());
            try {
                TestQuorum.await(node::active, "it leads with the follower");
            } finally {
                server.shutdownNow();
            }
        }
    }

    private static Server serve(Follower follower) throws Exception {
        return serve(follower, new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    private static Server serve(Follower follower, InetSocketAddress address) throws Exception {
        return NettyServerBuilder.forAddress(address).addService(follower).build().start();
    }

    private static void form(ControllerSettings settings, HostPort follower) throws Exception {
        RaftDirectory directory = new RaftDirectory(settings.raftDirectory(), SELF);
        directory.open();
        directory.store(
                QuorumFormation.of(
                        SELF,
                        List.of(
                                new QuorumVoter(SELF, new HostPort("127.0.0.1", 0), NOWHERE),
                                new QuorumVoter(FOLLOWER, follower, NOWHERE),
                                new QuorumVoter(AWAY, NOWHERE, NOWHERE)),
                        FeatureLevel.MIN));
    }
}
