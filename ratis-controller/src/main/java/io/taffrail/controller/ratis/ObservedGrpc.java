// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.RaftTls;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;

/**
 * Extends the gRPC transport of Ratis with two hooks. A {@code MajorityCheck} sees each answer of a
 * Raft follower, and a {@code FormatFence} sets the addressee of what the leader sends. It also
 * lets outgoing connections use TLS independently of the port. Ratis creates it by its name.
 */
final class ObservedGrpc implements RpcType {
    private static final String CHECK = "taffrail.majority.check";
    private static final String FENCE = "taffrail.format.fence";
    private static final String CLIENT_TLS = "taffrail.client.tls";

    /** Makes a server use this transport. */
    static void use(
            RaftProperties properties,
            Parameters parameters,
            MajorityCheck check,
            FormatFence fence,
            Optional<RaftTls> tls) {
        tls.filter(RaftTls::connectsWithTls)
                .ifPresent(used ->
                        parameters.put(
                                CLIENT_TLS, RaftNegotiator.context(used, true), SslContext.class));
        RaftConfigKeys.Rpc.setType(properties, new ObservedGrpc());
        parameters.put(CHECK, check, MajorityCheck.class);
        parameters.put(FENCE, fence, FormatFence.class);
    }

    @Override
    public String name() {
        return getClass().getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters);
    }

    private static final class Factory extends GrpcFactory {
        private final Parameters parameters;
        private final MajorityCheck check;
        private final FormatFence fence;

        Factory(Parameters parameters) {
            super(parameters);
            this.parameters = parameters;
            this.check = parameters.getNonNull(CHECK, MajorityCheck.class);
            this.fence = parameters.getNonNull(FENCE, FormatFence.class);
        }

        /**
         * Creates the transport. Unlike in Ratis, its own connections use TLS independently of its
         * port.
         */
        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            return GrpcServicesImpl.newBuilder()
                    .setServer(server)
                    .setCustomizer(GrpcConfigKeys.Server.servicesCustomizer(parameters))
                    .setServerSslContextForClient(parameters.get(CLIENT_TLS, SslContext.class))
                    .build();
        }

        @Override
        public LogAppender newLogAppender(
                RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
            LogAppender appender =
                    new GrpcLogAppender(division, new Observed(leader, check, fence), follower) {
                        @Override
                        public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
                                String requestId, SnapshotInfo snapshot) {
                            return fence.address(
                                    super.newInstallSnapshotRequests(requestId, snapshot));
                        }
                    };
            check.follow(leader, appender);
            return appender;
        }
    }

    /**
     * Ratis's own state of a leader, which also passes each answer to the check, and each request
     * to the fence.
     */
    private record Observed(LeaderState ratis, MajorityCheck check, FormatFence fence)
            implements LeaderState {
        @Override
        public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
            check.onReply(appender, reply);
            ratis.onAppendEntriesReply(appender, reply);
        }

        @Override
        public void restart(LogAppender appender) {
            ratis.restart(appender);
        }

        @Override
        public AppendEntriesRequestProto newAppendEntriesRequestProto(
                FollowerInfo follower,
                List<LogEntryProto> entries,
                TermIndex previous,
                long callId) {
            return fence.address(
                    ratis.newAppendEntriesRequestProto(follower, entries, previous, callId));
        }

        @Override
        public void checkHealth(FollowerInfo follower) {
            ratis.checkHealth(follower);
        }

        @Override
        public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
            return ratis.onFollowerTerm(follower, followerTerm);
        }

        @Override
        public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
            ratis.onFollowerCommitIndex(follower, commitIndex);
        }

        @Override
        public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
            ratis.onFollowerSuccessAppendEntries(follower);
        }

        @Override
        public boolean isFollowerBootstrapping(FollowerInfo follower) {
            return ratis.isFollowerBootstrapping(follower);
        }
    }
}
