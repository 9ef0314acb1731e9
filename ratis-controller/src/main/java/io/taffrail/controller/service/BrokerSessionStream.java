// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.api.internal.v1.SessionResponse;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Receives the stream on which one broker registers with the active controller and then sends its
 * heartbeats. gRPC's threads only pass on messages; the rest runs on the controller's thread. One
 * request is handled at a time, so a broker that sends faster than it gets answers has to wait.
 */
final class BrokerSessionStream implements StreamObserver<SessionRequest> {
    private final BrokerSessionHandler duties;
    private final ServerCallStreamObserver<SessionResponse> responses;
    private final BrokerHeartbeatDecisions judge = new BrokerHeartbeatDecisions();
    private OptionalInt brokerId = OptionalInt.empty();
    private OptionalLong brokerEpoch = OptionalLong.empty();
    private OptionalLong leftAtIndex = OptionalLong.empty();
    private boolean ended;

    BrokerSessionStream(
            BrokerSessionHandler duties, ServerCallStreamObserver<SessionResponse> responses) {
        this.duties = duties;
        this.responses = responses;
        responses.disableAutoRequest();
        responses.setOnCancelHandler(() -> duties.run(() -> closed()));
        responses.request(1);
    }

    @Override
    public void onNext(SessionRequest request) {
        duties.run(() -> handle(request));
    }

    @Override
    public void onError(Throwable thrown) {
        duties.run(this::closed);
    }

    @Override
    public void onCompleted() {
        duties.run(() -> {
            closed();
            duties.stopped(this);
        });
    }

    private void handle(SessionRequest request) {
        if (ended) {
            return;
        }
        try {
            switch (request.getKindCase()) {
                case REGISTER -> {
                    requireFirst(brokerId.isEmpty());
                    brokerId = OptionalInt.of(request.getRegister().getBrokerId());
                    duties.register(this, request.getRegister());
                }
                case HEARTBEAT -> {
                    requireFirst(brokerEpoch.isPresent());
                    beat(request.getHeartbeat());
                }
                case KIND_NOT_SET -> requireFirst(false);
            }
        } catch (StatusRuntimeException e) {
            end(e);
        } catch (IllegalArgumentException e) {
            end(ControllerCallErrors.malformed(e));
        }
    }

    private void beat(Heartbeat heartbeat) {
        duties.heartbeat(this, heartbeat);
    }

    private static void requireFirst(boolean inOrder) {
        if (!inOrder) {
            throw new IllegalArgumentException(
                    "a session must begin with one registration, followed by heartbeats");
        }
    }

    void registered(long epoch) {
        brokerEpoch = OptionalLong.of(epoch);
    }

    int brokerId() {
        return brokerId.getAsInt();
    }

    OptionalLong brokerEpoch() {
        return brokerEpoch;
    }

    BrokerHeartbeatDecisions judge() {
        return judge;
    }

    /**
     * Returns the index at which this broker left, which the other brokers must have applied. The
     * first call sets it.
     */
    long leftAtIndex(long index) {
        if (leftAtIndex.isEmpty()) {
            leftAtIndex = OptionalLong.of(index);
        }
        return leftAtIndex.getAsLong();
    }

    void answer(SessionResponse response) {
        if (!ended) {
            responses.onNext(response);
            responses.request(1);
        }
    }

    void end(StatusRuntimeException why) {
        if (!ended) {
            ended = true;
            duties.ended(this);
            responses.onError(why);
        }
    }

    /**
     * Ends this stream, because another stream of the same broker replaces it. A replaced process
     * gets ABORTED, so that two processes do not take turns (P1). If both streams belong to one
     * process, it gets UNAVAILABLE and opens another, because the new stream may be an earlier
     * attempt that arrived late.
     */
    void replacedBy(BrokerSessionStream newer) {
        if (!ended) {
            ended = true;
            Status status =
                    newer.brokerEpoch.equals(brokerEpoch)
                            ? Status.UNAVAILABLE.withDescription(
                                    "this broker has opened another session")
                            : Status.ABORTED.withDescription(
                                    "another process has registered as this broker");
            responses.onError(status.asRuntimeException());
        }
    }

    private void closed() {
        if (!ended) {
            duties.ended(this);
        }
    }

    /** Completes the stream, after the broker has ended its side of it. */
    void complete() {
        if (!ended && !responses.isCancelled()) {
            ended = true;
            responses.onCompleted();
        }
        ended = true;
    }
}
