// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogFailure;
import io.taffrail.testsupport.EnvironmentFailure;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Observer that keeps the responses of a stream until the test reads them. */
public final class RecordingObserver<R> implements StreamObserver<R> {
    private static final long DEADLINE_SECONDS = 30;

    private final BlockingQueue<R> answers = new LinkedBlockingQueue<>();
    private final CompletableFuture<Throwable> end = new CompletableFuture<>();

    @Override
    public void onNext(R value) {
        answers.add(value);
    }

    @Override
    public void onError(Throwable thrown) {
        end.complete(thrown);
    }

    @Override
    public void onCompleted() {
        end.completeExceptionally(new AssertionError("the stream ended without a failure"));
    }

    public R next() throws Exception {
        R answer = answers.poll(DEADLINE_SECONDS, TimeUnit.SECONDS);
        if (answer == null) {
            throw new EnvironmentFailure("no answer came, the stream: " + end);
        }
        return answer;
    }

    public Optional<R> nextIfThere() {
        return Optional.ofNullable(answers.poll());
    }

    public boolean ended() {
        return end.isDone();
    }

    public Throwable error() throws Exception {
        return end.get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    public LogFailure failure() throws Exception {
        Throwable error = error();
        return StatusTranslator.fromException(error)
                .orElseThrow(() -> new AssertionError("no failure of Taffrail's", error));
    }
}
