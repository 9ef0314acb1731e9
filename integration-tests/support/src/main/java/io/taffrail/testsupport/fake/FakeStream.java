// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.fake;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** Broker's side of a stream that a client opened. Its lock guards all state. */
abstract class FakeStream<Q, R> implements StreamObserver<Q> {
    final FakeBroker broker;
    private final StreamObserver<R> answers;
    private boolean ended;

    FakeStream(FakeBroker broker, StreamObserver<R> answers) {
        this.broker = broker;
        this.answers = answers;
        // Without a handler, answers to a client that has disconnected throw.
        ((ServerCallStreamObserver<R>) answers).setOnCancelHandler(() -> {});
    }

    final boolean hasEnded() {
        return ended;
    }

    final void answer(R answer) {
        answers.onNext(answer);
    }

    /** Ends the stream with an error, as a crash does. */
    final synchronized void breakOff() {
        if (end()) {
            answers.onError(Status.UNAVAILABLE.withDescription("broken on purpose").asException());
        }
    }

    /** Returns whether the stream was open. */
    private boolean end() {
        boolean wasOpen = !ended;
        ended = true;
        broker.ended(this);
        return wasOpen;
    }

    @Override
    public final synchronized void onError(Throwable cancelled) {
        end();
    }

    @Override
    public final synchronized void onCompleted() {
        if (end()) {
            answers.onCompleted();
        }
    }
}
