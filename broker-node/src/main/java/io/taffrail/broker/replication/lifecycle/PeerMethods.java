// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.IdentifyRequest;
import io.taffrail.api.internal.v1.IdentifyResponse;
import io.taffrail.api.internal.v1.PeerServiceGrpc;
import io.taffrail.api.internal.v1.ReachRequest;
import io.taffrail.api.internal.v1.ReachResponse;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.peer.GrpcFutures;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.BrokerEntry;
import java.time.Duration;
import java.util.Optional;

/**
 * Implements PeerService: when another broker asks for it, this broker tries to connect back to
 * that broker ({@link PeerReachabilityCheck}). Thread-safe.
 */
public final class PeerMethods implements PeerServiceGrpc.AsyncService {
    /** Longer than an attempt to connect, so that its failure is the answer. */
    static final Duration TIMEOUT = Duration.ofSeconds(4);

    private final int brokerId;
    private final ClusterView cluster;
    private final PeerChannels peers;

    public PeerMethods(int brokerId, ClusterView cluster, PeerChannels peers) {
        this.brokerId = brokerId;
        this.cluster = cluster;
        this.peers = peers;
    }

    public ServerServiceDefinition service() {
        return PeerServiceGrpc.bindService(this);
    }

    @Override
    public void identify(IdentifyRequest request, StreamObserver<IdentifyResponse> response) {
        response.onNext(
                IdentifyResponse.newBuilder()
                        .setClusterId(cluster.clusterId())
                        .setBrokerId(brokerId)
                        .build());
        response.onCompleted();
    }

    @Override
    public void reach(ReachRequest request, StreamObserver<ReachResponse> response) {
        // With a handler, answers after a cancellation are ignored instead of throwing.
        ((ServerCallStreamObserver<ReachResponse>) response).setOnCancelHandler(() -> {});
        int id = request.getBrokerId();
        Optional<HostPort> address = cluster.image().broker(id).flatMap(BrokerEntry::apiAddress);
        if (address.isEmpty()) {
            refuse(response, "it does not know the address yet");
            return;
        }
        var call =
                PeerServiceGrpc.newFutureStub(
                                peers.channel(address.get(), PeerChannels.Use.CONTROL))
                        .withDeadline(peers.deadlineAfter(TIMEOUT))
                        .identify(IdentifyRequest.getDefaultInstance());
        GrpcFutures.whenDone(
                call,
                found -> {
                    if (found.getBrokerId() == id
                            && found.getClusterId().equals(cluster.clusterId())) {
                        response.onNext(ReachResponse.getDefaultInstance());
                        response.onCompleted();
                    } else {
                        refuse(response, "it finds another node at " + address.get());
                    }
                },
                _ -> refuse(response, "it gets no answer at " + address.get()));
    }

    private static void refuse(StreamObserver<ReachResponse> response, String why) {
        response.onError(Status.UNAVAILABLE.withDescription(why).asException());
    }
}
