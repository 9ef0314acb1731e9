// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.produce;

import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.InitProducerResponse;
import io.taffrail.model.RefusedException;

/**
 * Handler of InitProducer. Returns a new producer id, or the next epoch of an existing one
 * (KIP-360). The controller does not need to know an epoch: each partition fences older epochs as
 * soon as it receives a newer one.
 */
final class InitProducerHandler {
    private final ProducerIds producerIds;
    private final ProduceObserver observer;

    InitProducerHandler(ProducerIds producerIds, ProduceObserver observer) {
        this.producerIds = producerIds;
        this.observer = observer;
    }

    UnaryCall<InitProducerRequest, InitProducerResponse> start(
            ServerCall<Inbound<InitProducerRequest>, InitProducerResponse> call, CallerIds ids) {
        UnaryAnswer<InitProducerResponse> answer = new UnaryAnswer<>(call, observer);
        return UnaryCall.start(call, answer, request -> handle(request.value(), ids, answer));
    }

    private void handle(
            InitProducerRequest request, CallerIds ids, UnaryAnswer<InitProducerResponse> answer) {
        try {
            requireValid(request);
        } catch (RefusedException e) {
            answer.reject(StatusTranslator.toStatus(e.failure()));
            return;
        }
        // After the last possible epoch, no other could fence it. The producer gets a new id
        // instead.
        if (request.hasProducerId() && request.getProducerEpoch() < Integer.MAX_VALUE) {
            InitProducerResponse next =
                    identity(request.getProducerId(), request.getProducerEpoch() + 1);
            answer.afterCheck(ids.refusal(next.getProducerId()), () -> answer.give(next));
        } else {
            giveNew(ids, answer);
        }
    }

    private static void requireValid(InitProducerRequest request) throws RefusedException {
        if (request.hasProducerId() && !request.hasProducerEpoch()) {
            throw RefusedException.invalidArgument(
                    "producer_epoch", "must be set together with producer_id");
        }
        if (!request.hasProducerId() && request.hasProducerEpoch()) {
            throw RefusedException.invalidArgument(
                    "producer_id", "must be set together with producer_epoch");
        }
        if (request.hasProducerId() && request.getProducerId() <= 0) {
            throw RefusedException.invalidArgument("producer_id", "must be greater than 0");
        }
        if (request.getProducerEpoch() < 0) {
            throw RefusedException.invalidArgument("producer_epoch", "must not be negative");
        }
    }

    private void giveNew(CallerIds ids, UnaryAnswer<InitProducerResponse> answer) {
        var unused =
                producerIds
                        .next()
                        .thenApply(ids::idFor)
                        .whenComplete(
                                (id, thrown) -> {
                                    if (thrown == null) {
                                        answer.give(identity(id, 0));
                                    } else {
                                        answer.reject(thrown);
                                    }
                                });
    }

    private static InitProducerResponse identity(long producerId, int producerEpoch) {
        return InitProducerResponse.newBuilder()
                .setProducerId(producerId)
                .setProducerEpoch(producerEpoch)
                .build();
    }
}
