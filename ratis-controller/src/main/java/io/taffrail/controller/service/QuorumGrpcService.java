// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.internal.v1.IntroduceRequest;
import io.taffrail.api.internal.v1.IntroduceResponse;
import io.taffrail.api.internal.v1.QuorumServiceGrpc;
import io.taffrail.controller.membership.IntroductionTranslator;
import io.taffrail.controller.membership.OwnIntroduction;
import io.taffrail.controller.membership.QuorumChangeException;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.model.Futures;
import java.util.concurrent.CompletableFuture;

/**
 * Implements the gRPC service through which controllers introduce themselves to each other, and
 * through which the quorum's members or leader are changed.
 */
public final class QuorumGrpcService extends QuorumServiceGrpc.QuorumServiceImplBase {
    private final OwnIntroduction own;
    private final Quorum quorum;
    private final QuorumChanges changes;

    /**
     * @param changes used only on the leader
     */
    public QuorumGrpcService(OwnIntroduction own, Quorum quorum, QuorumChanges changes) {
        this.own = own;
        this.quorum = quorum;
        this.changes = changes;
    }

    @Override
    public void introduce(IntroduceRequest request, StreamObserver<IntroduceResponse> responses) {
        responses.onNext(IntroductionTranslator.toProto(own.get()));
        responses.onCompleted();
    }

    @Override
    public void changeQuorum(
            ChangeQuorumRequest request, StreamObserver<ChangeQuorumResponse> responses) {
        var _ =
                begin(request)
                        .whenComplete((response, failure) -> {
                            if (failure == null) {
                                responses.onNext(response);
                                responses.onCompleted();
                            } else {
                                responses.onError(told(failure));
                            }
                        });
    }

    private CompletableFuture<ChangeQuorumResponse> begin(ChangeQuorumRequest request) {
        if (!quorum.isLeader()) {
            return CompletableFuture.failedFuture(ControllerCallErrors.notController(quorum));
        }
        try {
            return switch (request.getChangeCase()) {
                case ADD_CONTROLLER -> changes.add(request.getAddController());
                case REMOVE_CONTROLLER -> changes.remove(request.getRemoveController());
                case TRANSFER_LEADERSHIP -> changes.transfer(request.getTransferLeadership());
                case CHANGE_NOT_SET ->
                        throw new IllegalArgumentException(
                                "the request contains no change that this version knows");
            };
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private StatusRuntimeException told(Throwable failure) {
        Throwable cause = Futures.causeOf(failure);
        if (cause instanceof IllegalArgumentException malformed) {
            return ControllerCallErrors.malformed(malformed);
        }
        if (cause instanceof QuorumChangeException refused) {
            return StatusTranslator.toException(refused.failure());
        }
        return ControllerCallErrors.proposal(
                failure, () -> ControllerCallErrors.notController(quorum));
    }
}
