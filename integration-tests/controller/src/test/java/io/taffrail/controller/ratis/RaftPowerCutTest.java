// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.TestHome;
import io.taffrail.controller.TestSettings;
import io.taffrail.controller.decide.CommandReply;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests real Raft on a file system that keeps names only once their folder was forced. */
@Tag("processes")
class RaftPowerCutTest {
    private static final long DEADLINE_SECONDS = 60;
    private static final long TERM = 5;
    private static final HostPort NOWHERE = new HostPort("127.0.0.1", 1);
    private static final HostPort ANY = new HostPort("127.0.0.1", 0);
    private static final RaftPeerName SELF = new RaftPeerName(1, TestSettings.DIRECTORY);
    private static final RaftPeerName SECOND = new RaftPeerName(2, new DirectoryId(new UUID(2, 2)));
    private static final RaftPeerName THIRD = new RaftPeerName(3, new DirectoryId(new UUID(3, 3)));

    @TempDir private Path folder;

    private ControllerSettings settings;
    private ForgetfulFolders disk;

    @BeforeEach
    void setUp() {
        settings = TestSettings.alone(folder);
        disk = new ForgetfulFolders(settings.raftDirectory(), folder.resolve("kept"));
    }

    private RaftMember start(RaftPeerName... others) throws Exception {
        RaftDirectory directory = new RaftDirectory(settings.raftDirectory(), SELF);
        Optional<QuorumFormation> found = directory.open();
        if (found.isEmpty()) {
            List<QuorumVoter> peers =
                    Stream.concat(Stream.of(SELF), Stream.of(others))
                            .map(name ->
                                    new QuorumVoter(
                                            name, name.equals(SELF) ? ANY : NOWHERE, NOWHERE))
                            .toList();
            directory.store(QuorumFormation.of(SELF, peers, FeatureLevel.MIN));
            found = directory.open();
        }
        RecordedEvents events = new RecordedEvents();
        RaftMember member =
                new RaftStart(settings, directory, events, new TestHome(), disk)
                        .start(found.orElseThrow(), List.of(), Optional.empty());
        if (others.length == 0) {
            assertThat(events.ready.await(DEADLINE_SECONDS, TimeUnit.SECONDS))
                    .as(() -> "leader is ready; reason of its end: " + events.death.getNow("none"))
                    .isTrue();
        }
        return member;
    }

    private static AppliedCommand allocate(RaftMember member) throws Exception {
        return member.submit(new MetadataCommand.AllocateProducerIds(10), 5)
                .get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void startsAgainWithWhatItAcknowledged() throws Exception {
        try (RaftMember member = start()) {
            allocate(member);
            disk.freeze();
        }
        disk.cutPower();
        try (RaftMember member = start()) {
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(11, 10));
        }
    }

    @Test
    void startsAgainWithAllSegmentsOfItsLog() throws Exception {
        writeSegmentsAndStartAgain();
    }

    private void writeSegmentsAndStartAgain() throws Exception {
        CommandReply last;
        try (RaftMember member = start()) {
            for (int i = 0; i < 20; i++) { // more than two segments
                assertThatThrownBy(() ->
                                member.submit(ByteBuffer.allocate(1 << 20))
                                        .get(DEADLINE_SECONDS, TimeUnit.SECONDS))
                        .hasRootCauseInstanceOf(IllegalStateException.class);
            }
            last = allocate(member).decision().reply();
            disk.freeze();
        }
        disk.cutPower();
        try (RaftMember member = start()) {
            assertThat(last).isEqualTo(new CommandReply.ProducerIds(1, 10));
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(11, 10));
        }
    }

    /** Otherwise two candidates could be elected in one term. */
    @Test
    void doesNotVoteTwiceInOneTerm() throws Exception {
        try (RaftMember member = start(SECOND, THIRD)) {
            assertThat(votesFor(SECOND, member)).isTrue();
            disk.freeze();
        }
        disk.cutPower();
        try (RaftMember member = start(SECOND, THIRD)) {
            assertThat(votesFor(THIRD, member)).isFalse();
            assertThat(votesFor(SECOND, member)).isTrue();
        }
    }

    private static boolean votesFor(RaftPeerName candidate, RaftMember member) throws Exception {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget(member.members().get(0).raftAddress())
                        .usePlaintext()
                        .build();
        try {
            return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .requestVote(
                            RequestVoteRequestProto.newBuilder()
                                    .setServerRequest(
                                            RaftRpcRequestProto.newBuilder()
                                                    .setRequestorId(id(candidate))
                                                    .setReplyId(id(SELF))
                                                    .setRaftGroupId(
                                                            RaftGroupIdProto.newBuilder()
                                                                    .setId(group(member))))
                                    .setCandidateTerm(TERM)
                                    .setCandidateLastEntry(
                                            TermIndexProto.newBuilder().setTerm(1).setIndex(1))
                                    .build())
                    .getServerReply()
                    .getSuccess();
        } finally {
            channel.shutdownNow();
        }
    }

    private static ByteString group(RaftMember member) {
        return RaftGroupId.valueOf(UUID.fromString(member.clusterId())).toByteString();
    }

    private static ByteString id(RaftPeerName name) {
        return ByteString.copyFromUtf8(name.toString());
    }

    /** Such a file is left if a power failure undoes a rename. */
    @Test
    void closesASegmentWhoseNameSaysThatItIsOpen() throws Exception {
        writeSegmentsAndStartAgain();
        Path log;
        try (Stream<Path> files = Files.walk(settings.raftDirectory())) {
            log = files.filter(file -> file.endsWith("current")).findFirst().orElseThrow();
        }
        List<Path> closed;
        try (Stream<Path> files = Files.list(log)) {
            closed = files.filter(file -> file.toString().matches(".*log_\\d+-\\d+")).toList();
        }
        assertThat(closed).hasSizeGreaterThan(1);
        for (Path file : closed) {
            String start = file.getFileName().toString().replaceAll("log_(\\d+)-.*", "$1");
            Files.move(file, log.resolve("log_inprogress_" + start));
        }
        try (RaftMember member = start()) {
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(21, 10));
        }
        assertThat(closed).allMatch(Files::exists);
    }
}
