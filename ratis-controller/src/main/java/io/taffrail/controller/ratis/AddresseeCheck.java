// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.quorum.RaftPeerName;
import java.io.IOException;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Rejects Raft messages that are addressed to another controller, which Ratis does not check, and
 * all calls to Ratis's services for clients and administrators. Otherwise a node whose disk was
 * wiped would vote and acknowledge, at its old address, as the member whose log it lost (P2, P5). A
 * message to this controller's fenced name is accepted too, but first raises the format of the data
 * directory ({@link FormatFence}).
 */
final class AddresseeCheck implements ServerInterceptor {
    private final ByteString self;
    private final ByteString fencedSelf;
    private final FormatFence fence;

    AddresseeCheck(RaftPeerName self, FormatFence fence) {
        this.self = ByteString.copyFromUtf8(self.toString());
        this.fencedSelf = FormatFence.fenced(this.self);
        this.fence = fence;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String service = call.getMethodDescriptor().getServiceName();
        if (!RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(service)) {
            call.close(Status.UNIMPLEMENTED, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return new Checked<>(call, next.startCall(call, headers));
    }

    /** Returns OK if Ratis may have a message. Raises the fence first if the message needs it. */
    private Status admit(ByteString addressee) {
        if (addressee.equals(self)) {
            return Status.OK;
        }
        if (!addressee.equals(fencedSelf)) {
            return Status.FAILED_PRECONDITION.withDescription(
                    "this is "
                            + self.toStringUtf8()
                            + ", but the message is for another controller");
        }
        try {
            fence.raise();
            return Status.OK;
        } catch (IOException e) {
            return Status.UNAVAILABLE.withDescription(e.getMessage());
        }
    }

    private final class Checked<Q, R>
            extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, R> call;
        private boolean refused;

        Checked(ServerCall<Q, R> call, ServerCall.Listener<Q> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (refused) {
                return;
            }
            Status verdict = admit(addressee(message).orElse(ByteString.EMPTY));
            if (verdict.isOk()) {
                super.onMessage(message);
                return;
            }
            refused = true;
            call.close(verdict, new Metadata());
            super.onCancel(); // the handler must not answer a message that it did not get
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            if (!refused) {
                super.onCancel();
            }
        }
    }

    private static Optional<ByteString> addressee(Object message) {
        return request(message).map(RaftRpcRequestProto::getReplyId);
    }

    private static Optional<RaftRpcRequestProto> request(Object message) {
        if (message instanceof AppendEntriesRequestProto append) {
            return Optional.of(append.getServerRequest());
        }
        if (message instanceof RequestVoteRequestProto vote) {
            return Optional.of(vote.getServerRequest());
        }
        if (message instanceof InstallSnapshotRequestProto install) {
            return Optional.of(install.getServerRequest());
        }
        if (message instanceof StartLeaderElectionRequestProto election) {
            return Optional.of(election.getServerRequest());
        }
        if (message instanceof ReadIndexRequestProto read) {
            return Optional.of(read.getServerRequest());
        }
        return Optional.empty();
    }
}
