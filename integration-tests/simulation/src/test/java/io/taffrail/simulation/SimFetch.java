// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Delivery;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Fetch stream with one slot and little credit. Checks that no move between replicas shows in its
 * responses (P28, P29).
 */
final class SimFetch extends ClientCall.Listener<FetchResponse> {
    private static final int SLOT = 1;
    private static final int CREDIT_RECORDS = 20;

    private final ClientCall<FetchRequest, FetchResponse> call;
    private final Consumer<String> onAnomaly;
    private final Consumer<FetchResponse> onResponse;
    private Position next;
    private long highWatermark;
    private long owedRecords;
    private Optional<LogFailure> failure = Optional.empty();
    private boolean over;

    SimFetch(
            Channel channel,
            Position start,
            Consumer<String> onAnomaly,
            Consumer<FetchResponse> onResponse) {
        this.call = channel.newCall(LogServiceGrpc.getFetchMethod(), CallOptions.DEFAULT);
        this.next = start;
        this.onAnomaly = onAnomaly;
        this.onResponse = onResponse;
    }

    void open(FetchOpen.Builder open) {
        open.setStart(StartPosition.newBuilder().setPosition(next))
                .setDelivery(Delivery.DELIVERY_RECORDS)
                .setDemand(Demand.newBuilder().setRecords(CREDIT_RECORDS));
        call.start(this, new Metadata());
        call.request(1);
        call.sendMessage(FetchRequest.newBuilder().setSlot(SLOT).setOpen(open).build());
    }

    Position next() {
        return next;
    }

    /** Returns the error that has ended the slot. */
    Optional<LogFailure> failure() {
        return failure;
    }

    boolean isOver() {
        return over;
    }

    void cancel() {
        over = true;
        call.cancel("the reader leaves", null);
    }

    @Override
    public void onMessage(FetchResponse response) {
        if (over) {
            return;
        }
        if (response.hasClosed()) {
            failure = StatusTranslator.fromStatus(response.getClosed());
            over = true;
            return;
        }
        owedRecords += response.getCostRecords();
        check(response);
        next = response.getNext();
        highWatermark = response.getHighWatermark();
        onResponse.accept(response);
        if (owedRecords > CREDIT_RECORDS / 2) {
            call.sendMessage(
                    FetchRequest.newBuilder()
                            .setSlot(SLOT)
                            .setDemand(Demand.newBuilder().setRecords(owedRecords))
                            .build());
            owedRecords = 0;
        }
        call.request(1);
    }

    private void check(FetchResponse response) {
        if (response.getNext().getOffset() != next.getOffset() + response.getRecordsCount()
                || owedRecords > CREDIT_RECORDS) {
            onAnomaly.accept(
                    "P29: a slot at offset %d, which owes %d records, got %s"
                            .formatted(next.getOffset(), owedRecords, response));
        }
        if (!response.hasOpened() && response.getHighWatermark() < highWatermark) {
            onAnomaly.accept(
                    "P28: the end of a slot fell from %d to %d"
                            .formatted(highWatermark, response.getHighWatermark()));
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        over = true;
    }
}
