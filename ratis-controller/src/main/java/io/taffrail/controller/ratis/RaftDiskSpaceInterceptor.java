// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import java.util.function.LongConsumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Frees reserved space on a full disk before Raft stores what another controller has sent: entries,
 * a snapshot, or a request for a vote. Heartbeats need no space. Thread-safe.
 */
final class RaftDiskSpaceInterceptor implements ServerInterceptor {
    private final LongConsumer makeRoom;

    RaftDiskSpaceInterceptor(LongConsumer makeRoom) {
        this.makeRoom = makeRoom;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<Q>(
                next.startCall(call, headers)) {
            @Override
            public void onMessage(Q request) {
                makeRoomFor(request);
                super.onMessage(request);
            }
        };
    }

    private void makeRoomFor(Object request) {
        if (request instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
            makeRoom.accept(append.getSerializedSize());
        } else if (request instanceof InstallSnapshotRequestProto chunk) {
            makeRoom.accept(chunk.getSerializedSize());
        } else if (request instanceof RequestVoteRequestProto
                || request instanceof StartLeaderElectionRequestProto) {
            makeRoom.accept(0);
        }
    }
}
