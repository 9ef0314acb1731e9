// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.v1.AddControllerRequest;
import io.taffrail.api.v1.AddControllerResponse;
import io.taffrail.api.v1.RemoveControllerRequest;
import io.taffrail.api.v1.RemoveControllerResponse;
import io.taffrail.api.v1.TransferControllerLeadershipRequest;
import io.taffrail.api.v1.TransferControllerLeadershipResponse;
import io.taffrail.broker.state.metadata.ControllerRequests;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the methods of AdminService that add or remove a controller, or transfer the leadership of
 * the controllers' Raft group. The active controller gets the requests unchanged, except that a
 * transfer without a target first asks it for the successor.
 */
public final class QuorumMethods {
    /** Long enough to copy the whole state to a new controller. */
    private static final Duration AT_MOST = Duration.ofMinutes(2);

    private final ControllerRequests controller;

    public QuorumMethods(ControllerRequests controller) {
        this.controller = controller;
    }

    public CompletableFuture<AddControllerResponse> add(AddControllerRequest request) {
        return change(ChangeQuorumRequest.newBuilder().setAddController(request))
                .thenApply(done ->
                        AddControllerResponse.newBuilder()
                                .addAllPeers(done.getPeersList())
                                .build());
    }

    public CompletableFuture<RemoveControllerResponse> remove(RemoveControllerRequest request) {
        return change(ChangeQuorumRequest.newBuilder().setRemoveController(request))
                .thenApply(done ->
                        RemoveControllerResponse.newBuilder()
                                .addAllPeers(done.getPeersList())
                                .build());
    }

    /**
     * Transfers leadership. Without a named node, it first asks for the successor. A controller
     * that loses its leadership during a transfer answers NOT_CONTROLLER, and the next one would
     * otherwise transfer it back.
     */
    public CompletableFuture<TransferControllerLeadershipResponse> transfer(
            TransferControllerLeadershipRequest request) {
        if (request.hasNodeId() || request.getValidateOnly()) {
            return send(request);
        }
        return send(request.toBuilder().setValidateOnly(true).build())
                .thenCompose(planned ->
                        send(request.toBuilder().setNodeId(planned.getLeaderId()).build()));
    }

    private CompletableFuture<TransferControllerLeadershipResponse> send(
            TransferControllerLeadershipRequest request) {
        return change(ChangeQuorumRequest.newBuilder().setTransferLeadership(request))
                .thenApply(done ->
                        TransferControllerLeadershipResponse.newBuilder()
                                .setLeaderId(done.getLeaderId())
                                .setTerm(done.getTerm())
                                .build());
    }

    private CompletableFuture<ChangeQuorumResponse> change(ChangeQuorumRequest.Builder request) {
        return controller.changeQuorum(request.build(), AT_MOST);
    }
}
