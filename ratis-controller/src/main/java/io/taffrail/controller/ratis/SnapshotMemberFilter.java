// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Removes an outdated list of quorum members from the chunks of a snapshot, before Ratis sees them.
 * Ratis takes the members from each chunk, even from one that it refuses, and writes their file
 * without a lock. So a late chunk would undo a change of the members, and repeated ones could tear
 * the file. Thread-safe.
 */
final class SnapshotMemberFilter implements ServerInterceptor {
    private final Supplier<RaftServer.Division> division;

    SnapshotMemberFilter(Supplier<RaftServer.Division> division) {
        this.division = division;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<Q>(
                next.startCall(call, headers)) {
            @Override
            @SuppressWarnings("unchecked") // the type stays the same
            public void onMessage(Q request) {
                if (request instanceof InstallSnapshotRequestProto chunk) {
                    synchronized (SnapshotMemberFilter.this) { // Ratis handles it on this thread
                        super.onMessage(hasNewMembers(chunk) ? request : (Q) withoutMembers(chunk));
                    }
                } else {
                    super.onMessage(request);
                }
            }
        };
    }

    private boolean hasNewMembers(InstallSnapshotRequestProto chunk) {
        RaftServer.Division self = division.get();
        if (chunk.getLeaderTerm() < self.getInfo().getCurrentTerm()) {
            return false;
        }
        long committed = self.getRaftLog().getLastCommittedIndex();
        long members = chunk.getLastRaftConfigurationLogEntryProto().getIndex();
        boolean replacesLog = chunk.getSnapshotChunk().getTermIndex().getIndex() > committed;
        // A crash can leave a snapshot without its members. Later ones come with the log.
        boolean wereMissed =
                self.getRaftConf().getLogEntryIndex() < members && members <= committed;
        return replacesLog || wereMissed;
    }

    private static InstallSnapshotRequestProto withoutMembers(InstallSnapshotRequestProto chunk) {
        return chunk.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
    }
}
