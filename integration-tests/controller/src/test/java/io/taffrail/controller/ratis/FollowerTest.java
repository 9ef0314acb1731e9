// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static io.taffrail.testsupport.EnvironmentFailure.receivedInTime;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.TestHome;
import io.taffrail.controller.TestSettings;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.cluster.DirectoryId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower. The test itself is the leader. */
@Tag("processes")
class FollowerTest {
    private static final long DEADLINE_SECONDS = 60;
    private static final long TERM = 1;
    private static final int ROUNDS = 50;

    private static final UUID CLUSTER = new UUID(7, 7);
    private static final RaftPeerName LEADER = new RaftPeerName(2, new DirectoryId(new UUID(2, 2)));
    private static final RaftPeerName FOLLOWER = new RaftPeerName(1, TestSettings.DIRECTORY);

    @TempDir private Path folder;
    private final TestHome home = new TestHome();

    private final BlockingQueue<CompletableFuture<AppendEntriesReplyProto>> replies =
            new LinkedBlockingQueue<>();

    /**
     * If a leader counts entries that the follower does not have, it commits what the next leader
     * does not know.
     */
    @Test
    void acknowledgesOnlyWhatItHolds() throws Exception {
        try (RaftMember member = follower()) {
            ManagedChannel channel = channelTo(member);
            try {
                StreamObserver<AppendEntriesRequestProto> stream =
                        RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(into(replies));
                long next = 0;
                for (int round = 0; round < ROUNDS; round++) {
                    stream.onNext(entries(next, 1));
                    stream.onNext(entries(next, 3)); // sent again, with newer entries
                    reply(replies);
                    long acknowledged = reply(replies).getMatchIndex();
                    stream.onNext(after(acknowledged).build());
                    assertThat(reply(replies).getResult())
                            .as("what follows on entry %d, which it acknowledged", acknowledged)
                            .isEqualTo(AppendResult.SUCCESS);
                    next = acknowledged + 1;
                }
                assertThat(home.roomAsked())
                        .as("room for the start and for entries, but not for heartbeats")
                        .hasSize(1 + 2 * ROUNDS)
                        .startsWith(0L, (long) entries(0, 1).getSerializedSize());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @Test
    void lateAndRepeatedSnapshotsLeaveTheMembersAlone() throws Exception {
        try (RaftMember member = follower()) {
            ManagedChannel channel = channelTo(member);
            try {
                var stream =
                        RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(into(replies));
                stream.onNext(entries(0, 9));
                reply(replies);
                stream.onNext(after(8).setLeaderCommit(8).build());
                reply(replies);
                Path file = folder.resolve("raft/" + CLUSTER + "/current/raft-meta.conf");

                assertThat(install(channel, TERM, 8, members(5, LEADER, FOLLOWER)))
                        .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
                assertThat(member.memberCount()).as("members that it had missed").isEqualTo(2);
                Files.delete(file);

                assertThat(install(channel, TERM - 1, 20, members(2, LEADER)))
                        .isEqualTo(InstallSnapshotResult.NOT_LEADER);
                assertThat(member.memberCount())
                        .as("after a former leader's snapshot")
                        .isEqualTo(2);
                assertThat(install(channel, TERM, 3, members(2, LEADER)))
                        .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
                assertThat(member.memberCount()).as("after an older snapshot").isEqualTo(2);
                assertThat(install(channel, TERM, 8, members(5, LEADER, FOLLOWER)))
                        .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
                assertThat(file).as("written again").doesNotExist();
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** Otherwise an older build could start on the stored entries, and skip the migration (P31). */
    @Test
    void storesFencedEntriesOnlyAfterItHasRaisedItsFormat() throws Exception {
        var request = entries(0, 1).toBuilder();
        request.getServerRequestBuilder().setReplyId(ByteString.copyFromUtf8(FOLLOWER + "@6"));
        try (RaftMember member = follower()) {
            ManagedChannel channel = channelTo(member);
            try {
                var stub = RaftServerProtocolServiceGrpc.newStub(channel);
                home.fail(true);
                stub.appendEntries(into(replies)).onNext(request.build());
                assertThatThrownBy(() -> reply(replies)).hasMessageContaining("the disk fails");
                var stream = stub.appendEntries(into(replies));
                stream.onNext(after(0).build());
                assertThat(reply(replies).getResult()).isEqualTo(AppendResult.INCONSISTENCY);

                home.fail(false);
                stream.onNext(request.build());
                assertThat(reply(replies).getResult()).isEqualTo(AppendResult.SUCCESS);
                assertThat(home.format()).isEqualTo(6);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static ManagedChannel channelTo(RaftMember member) {
        return NettyChannelBuilder.forTarget(member.members().get(0).raftAddress())
                .usePlaintext()
                .build();
    }

    private static InstallSnapshotResult install(
            ManagedChannel channel, long term, long index, LogEntryProto members) throws Exception {
        var request =
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(after(-1).getServerRequest())
                        .setLeaderTerm(term)
                        .setLastRaftConfigurationLogEntryProto(members);
        request.getSnapshotChunkBuilder()
                .setDone(true)
                .getTermIndexBuilder()
                .setTerm(term)
                .setIndex(index);
        var answers = new LinkedBlockingQueue<CompletableFuture<InstallSnapshotReplyProto>>();
        RaftServerProtocolServiceGrpc.newStub(channel)
                .installSnapshot(into(answers))
                .onNext(request.build());
        return reply(answers).getResult();
    }

    private static LogEntryProto members(long index, RaftPeerName... names) {
        var members = RaftConfigurationProto.newBuilder();
        for (RaftPeerName name : names) {
            members.addPeers(
                    RaftPeerProto.newBuilder()
                            .setId(id(name))
                            .setAddress("127.0.0.1:0")
                            .setClientAddress("127.0.0.1:0"));
        }
        return LogEntryProto.newBuilder().setIndex(index).setConfigurationEntry(members).build();
    }

    /** Returns a member that knows no others yet and accepts every leader. */
    private RaftMember follower() throws Exception {
        ControllerSettings settings = TestSettings.alone(folder);
        QuorumFormation formation = QuorumFormation.toJoin(CLUSTER, FOLLOWER);
        RaftDirectory directory = new RaftDirectory(settings.raftDirectory(), FOLLOWER);
        directory.open();
        directory.store(formation);
        return new RaftStart(settings, directory, new RecordedEvents(), home)
                .start(formation, List.of(), Optional.empty());
    }

    private static <T> StreamObserver<T> into(Queue<CompletableFuture<T>> replies) {
        return new StreamObserver<>() {
            @Override
            public void onNext(T reply) {
                replies.add(CompletableFuture.completedFuture(reply));
            }

            @Override
            public void onError(Throwable t) {
                replies.add(CompletableFuture.failedFuture(t));
            }

            @Override
            public void onCompleted() {}
        };
    }

    private static <T> T reply(BlockingQueue<CompletableFuture<T>> replies) throws Exception {
        CompletableFuture<T> reply =
                receivedInTime(replies.poll(DEADLINE_SECONDS, TimeUnit.SECONDS), "an answer");
        return reply.get();
    }

    private static AppendEntriesRequestProto entries(long first, int count) {
        AppendEntriesRequestProto.Builder request = after(first - 1);
        LongStream.range(first, first + count)
                .mapToObj(index ->
                        LogEntryProto.newBuilder()
                                .setTerm(TERM)
                                .setIndex(index)
                                .setMetadataEntry(MetadataProto.getDefaultInstance()))
                .forEach(request::addEntries);
        return request.build();
    }

    private static AppendEntriesRequestProto.Builder after(long previous) {
        AppendEntriesRequestProto.Builder request =
                AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(
                                RaftRpcRequestProto.newBuilder()
                                        .setRequestorId(id(LEADER))
                                        .setReplyId(id(FOLLOWER))
                                        .setRaftGroupId(
                                                RaftGroupIdProto.newBuilder()
                                                        .setId(
                                                                RaftGroupId.valueOf(CLUSTER)
                                                                        .toByteString())))
                        .setLeaderTerm(TERM)
                        .setInitializing(true);
        if (previous >= 0) {
            request.setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(previous));
        }
        return request;
    }

    private static ByteString id(RaftPeerName name) {
        return ByteString.copyFromUtf8(name.toString());
    }
}
