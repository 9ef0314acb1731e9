// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Forwards one append to the partition's leader, as a Produce call with a single request, and
 * completes a future with the leader's acknowledgement or error.
 */
final class ForwardedAppend extends ClientCall.Listener<ProduceResponse> {
    private final ClientCall<ProduceRequest, ProduceResponse> call;
    private final Elsewhere leader;
    private final CompletableFuture<ForwardOutcome<ForwardedAck>> outcome =
            new CompletableFuture<>();
    private int leaderEpoch;
    private Optional<ForwardedAck> ack = Optional.empty();

    private ForwardedAppend(ClientCall<ProduceRequest, ProduceResponse> call, Elsewhere leader) {
        this.call = call;
        this.leader = leader;
        this.leaderEpoch = leader.leaderEpoch();
    }

    /** Sends the request. The future never fails. Cancelling it cancels the call. */
    static CompletableFuture<ForwardOutcome<ForwardedAck>> send(
            ClientCall<ProduceRequest, ProduceResponse> call,
            ProduceRequest request,
            Elsewhere leader) {
        ForwardedAppend append = new ForwardedAppend(call, leader);
        call.start(append, new Metadata());
        call.sendMessage(request);
        call.halfClose();
        call.request(1);
        var _ =
                append.outcome.exceptionally(cancelled -> {
                    call.cancel("the client has cancelled its call", null);
                    return null;
                });
        return append.outcome;
    }

    @Override
    public void onMessage(ProduceResponse response) {
        if (response.hasOpened()) {
            leaderEpoch = response.getOpened().getLeaderEpoch();
        }
        if (response.getAcksCount() > 0) {
            ack = Optional.of(new ForwardedAck(response.getAcks(0), leaderEpoch));
        }
        call.request(1);
    }

    /** Completes the outcome. An acknowledgement counts even if the call fails afterwards. */
    @Override
    public void onClose(io.grpc.Status status, Metadata trailers) {
        outcome.complete(
                ack.isPresent()
                        ? new ForwardOutcome.Answered<>(ack.get())
                        : new ForwardOutcome.Failed<>(
                                LeaderErrorTranslator.ended(status, trailers, leader)));
    }
}
