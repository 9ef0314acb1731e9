// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.fake;

import static io.taffrail.model.Invariants.check;

import io.grpc.stub.StreamObserver;
import io.taffrail.api.RecordBatchTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ProduceAck;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.model.RefusedException;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** Broker's side of a Produce stream. Accepts requests with one batch each. */
final class FakeProduceStream extends FakeStream<ProduceRequest, ProduceResponse> {
    private final Map<Integer, ProduceOpen> slots = new HashMap<>();

    FakeProduceStream(FakeBroker broker, StreamObserver<ProduceResponse> answers) {
        super(broker, answers);
    }

    @Override
    public synchronized void onNext(ProduceRequest request) {
        if (hasEnded()) {
            return;
        }
        int slot = request.getSlot();
        try {
            broker.misdeeds().refuseIfSet();
            if (request.hasOpen()) {
                open(slot, request.getOpen());
            }
            if (request.getBatchesCount() > 0 && slots.containsKey(slot)) {
                append(slot, slots.get(slot), request);
            }
        } catch (RefusedException e) {
            slots.remove(slot);
            answer(
                    ProduceResponse.newBuilder()
                            .setSlot(slot)
                            .setClosed(StatusTranslator.toStatus(e.failure()))
                            .build());
        }
    }

    private void open(int slot, ProduceOpen open) throws RefusedException {
        FakePartition partition = broker.findLed(open.getTopic(), open.getPartition());
        slots.put(slot, open);
        answer(
                ProduceResponse.newBuilder()
                        .setSlot(slot)
                        .setOpened(broker.opened(open.getTopic(), partition))
                        .build());
    }

    private void append(int slot, ProduceOpen open, ProduceRequest request)
            throws RefusedException {
        FakePartition partition = broker.findLed(open.getTopic(), open.getPartition());
        Misdeeds misdeeds = broker.misdeeds();
        if (Misdeeds.takes(misdeeds.breaksBeforeStoring)) {
            breakOff();
            return;
        }
        check(request.getBatchesCount() == 1, "%d batches", request.getBatchesCount());
        FakePartition.Appended appended =
                partition.append(
                        RecordBatchTranslator.toModel(request.getBatches(0)),
                        request.hasExpectedBaseOffset()
                                ? OptionalLong.of(request.getExpectedBaseOffset())
                                : OptionalLong.empty());
        broker.pumpReaders();
        if (Misdeeds.takes(misdeeds.breaksAfterStoring)) {
            breakOff();
        } else if (!Misdeeds.takes(misdeeds.lostAnswers) && !misdeeds.holdsAnswers) {
            answer(ProduceResponse.newBuilder().addAcks(ack(slot, appended)).build());
        }
    }

    private static ProduceAck.Builder ack(int slot, FakePartition.Appended appended) {
        ProduceAck.Builder ack =
                ProduceAck.newBuilder().setSlot(slot).setDuplicate(appended.duplicate());
        if (appended.baseOffset() >= 0) {
            ack.setBaseOffset(appended.baseOffset())
                    .setLastOffset(appended.lastOffset())
                    .setAppendTimeMs(FakePartition.APPEND_TIME_MS);
        }
        return ack;
    }
}
