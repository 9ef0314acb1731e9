// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.InitProducerResponse;
import io.taffrail.model.RefusedException;
import java.util.concurrent.CompletableFuture;

/**
 * Handler of InitProducer. Returns a new producer id, or the next epoch of an existing one
 * (KIP-360). The controller does not need to know an epoch: each partition fences older epochs as
 * soon as it receives a newer one.
 */
final class InitProducerHandler {
    private final ProducerIdAllocator producerIds;
    private final ProduceServices services;

    InitProducerHandler(ProducerIdAllocator producerIds, ProduceServices services) {
        this.producerIds = producerIds;
        this.services = services;
    }

    UnaryRequestListener<InitProducerRequest, InitProducerResponse> start(
            ServerCall<InboundMessage<InitProducerRequest>, InitProducerResponse> call,
            CallerProducerIds ids) {
        UnaryAnswer<InitProducerResponse> answer = new UnaryAnswer<>(call, services.observer());
        return UnaryRequestListener.start(
                call, answer, request -> handle(request.value(), ids, answer));
    }

    private void handle(
            InitProducerRequest request,
            CallerProducerIds ids,
            UnaryAnswer<InitProducerResponse> answer) {
        try {
            requireValid(request);
        } catch (RefusedException e) {
            answer.reject(StatusTranslator.toStatus(e.failure()));
            return;
        }
        // After the last possible epoch, no other could fence it. The producer gets a new id
        // instead.
        if (request.hasProducerId() && request.getProducerEpoch() < Integer.MAX_VALUE) {
            CompletableFuture<Long> same =
                    CompletableFuture.completedFuture(request.getProducerId());
            answer.afterCheck(
                    ids.refusal(request.getProducerId()),
                    () -> give(same, request.getProducerEpoch() + 1, request.getTopic(), answer));
        } else {
            give(producerIds.next().thenApply(ids::idFor), 0, request.getTopic(), answer);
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
        if (!request.getTopic().isEmpty()) {
            ProduceRequestChecks.requireTopicName("topic", request.getTopic());
        }
    }

    private void give(
            CompletableFuture<Long> producerId,
            int epoch,
            String topic,
            UnaryAnswer<InitProducerResponse> answer) {
        var _ =
                producerId
                        .thenCompose(id -> response(id, epoch, topic, answer))
                        .whenComplete((response, thrown) -> {
                            if (thrown == null) {
                                answer.give(response.build());
                            } else {
                                answer.reject(thrown);
                            }
                        });
    }

    private CompletableFuture<InitProducerResponse.Builder> response(
            long id, int epoch, String topic, UnaryAnswer<?> answer) {
        InitProducerResponse.Builder response =
                InitProducerResponse.newBuilder().setProducerId(id).setProducerEpoch(epoch);
        if (topic.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        return FreshTopicLookup.find(services, topic, answer.cancellation())
                .thenApply(
                        found -> response.setCursor(AppendCursor.first(id, epoch, found).encode()));
    }
}
