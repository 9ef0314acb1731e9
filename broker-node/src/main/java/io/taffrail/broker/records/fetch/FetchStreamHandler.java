// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import com.google.rpc.Status;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamHandler;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one Fetch call of a client, and passes each request to its slot, which reads one
 * partition. An error ends only its slot, except that an error on slot 0 ends the whole stream.
 */
final class FetchStreamHandler implements StreamHandler<FetchRequest>, FetchSlots.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(FetchStreamHandler.class);

    /**
     * Limit of unsent responses for ended slots. At the limit, the stream reads no requests,
     * because the client opens and closes slots without reading the responses.
     */
    private static final int MAX_UNSENT_ENDINGS = 1000;

    private final FetchServices services;
    private final ServerStream<FetchRequest, StreamResponse> stream;
    private final FetchSlots slots;
    private boolean halfClosed;

    private FetchStreamHandler(
            FetchServices services, ServerStream<FetchRequest, StreamResponse> stream) {
        this.services = services;
        this.stream = stream;
        this.slots = new FetchSlots(services, stream, this);
    }

    /** Starts to serve a call. */
    static ServerCall.Listener<FetchRequest> start(
            FetchServices services,
            ServerCall<FetchRequest, StreamResponse> call,
            Metadata headers) {
        FetchEnvironment environment = services.environment();
        call.setOnReadyThreshold(services.limits().onReadyThresholdBytes());
        ServerStream<FetchRequest, StreamResponse> stream =
                new ServerStream<>(call, environment.readers(), environment.timer());
        FetchStreamHandler fetch = new FetchStreamHandler(services, stream);
        fetch.slots.pump().mergeFor(headers);
        return stream.serve(fetch);
    }

    // Events of the stream

    @Override
    public void onStart() {
        services.observer().streams(1);
    }

    @Override
    public void onRequest(FetchRequest request) {
        stream.sendHeaders();
        try {
            if (request.getPartsCount() > 0) {
                throw RefusedException.invalidArgument(
                        "parts", "must not be set in a part, or together with another field");
            }
            switch (request.getKindCase()) {
                case OPEN -> open(request.getSlot(), request.getOpen());
                case DEMAND -> {
                    requireUsed();
                    slots.grant(request.getSlot(), request.getDemand());
                }
                case CLOSE -> {
                    requireUsed();
                    slots.close(request.getSlot());
                }
                case KIND_NOT_SET ->
                        throw RefusedException.invalidArgument(
                                "kind", "must be open, demand or close");
            }
        } catch (RefusedException e) {
            refuse(request.getSlot(), StatusTranslator.toStatus(e.failure()));
        }
    }

    @Override
    public void onRefusedSlot(int slot, LogFailure why) {
        if (slots.mayUse(slot)) {
            refuse(slot, StatusTranslator.toStatus(why));
        } else {
            stream.end(StatusTranslator.toStatus(why));
        }
    }

    @Override
    public void onHalfClose() {
        halfClosed = true;
        slots.onHalfClose();
    }

    @Override
    public boolean proceed() {
        slots.runWhile(() -> true);
        int unsent = slots.pump().urgentResponses();
        if (halfClosed && slots.isEmpty() && unsent == 0) {
            stream.end(ReadErrors.OK);
        }
        return unsent < MAX_UNSENT_ENDINGS;
    }

    @Override
    public long heldBytes() {
        return slots.heapBytes();
    }

    @Override
    public void onTick() {
        slots.onTick();
    }

    @Override
    public void onLifetimeEnd(LogFailure why) {
        stream.end(StatusTranslator.toStatus(why));
    }

    @Override
    public Status onException(Throwable thrown) {
        return StreamFailure.of(thrown, "a Fetch stream", LOG);
    }

    @Override
    public void release() {
        slots.release();
        services.observer().streams(-1);
    }

    @Override
    public void onTransportDone() {
        slots.onTransportDone();
    }

    // Requests

    private void open(int number, FetchOpen open) throws RefusedException {
        if (slots.mayUse(number)) {
            slots.open(number, open);
        } else {
            stream.end(
                    StatusTranslator.toStatus(
                            LogFailure.invalidArgument(
                                    "slot", "slot 0 cannot share a stream with others")));
        }
    }

    private void requireUsed() throws RefusedException {
        if (!slots.isUsed()) {
            throw RefusedException.invalidArgument(
                    "open", "must be set in the first request of a slot");
        }
    }

    private void refuse(int number, Status why) {
        if (!slots.end(number, why)) {
            onEnd(number, FetchResponse.newBuilder().setSlot(number).setClosed(why).build());
        }
    }

    // Responses

    @Override
    public void onResponse(StreamResponse response) {
        slots.send(response);
    }

    @Override
    public void onEnd(int number, FetchResponse last) {
        if (number == 0) {
            slots.pump().flush();
            stream.end(last.getClosed());
        } else {
            slots.pump().sendFirst(() -> StreamResponse.of(last));
        }
    }
}
