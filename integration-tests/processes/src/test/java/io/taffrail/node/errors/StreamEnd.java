// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.errors;

import io.grpc.stub.StreamObserver;
import io.taffrail.testsupport.EnvironmentFailure;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;

/** Answers of a stream. Tests wait for a certain answer, or for the error at the end. */
final class StreamEnd<R> implements StreamObserver<R> {
    private static final long DEADLINE_S = 60;

    private final BlockingQueue<R> answers = new LinkedBlockingQueue<>();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    @Override
    public void onNext(R answer) {
        answers.add(answer);
    }

    @Override
    public void onError(Throwable thrown) {
        failure.complete(thrown);
    }

    @Override
    public void onCompleted() {
        failure.completeExceptionally(new AssertionError("the stream ended with OK"));
    }

    /** Waits for the first answer that fulfils a condition, and skips those before it. */
    R await(Predicate<R> wanted) {
        try {
            while (true) {
                R answer = answers.poll(DEADLINE_S, TimeUnit.SECONDS);
                if (answer == null) {
                    throw new EnvironmentFailure(
                            "no such answer in time; failure: " + failure.getNow(null));
                }
                if (wanted.test(answer)) {
                    return answer;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Waits for the answer that closes a slot with an error, and skips those before it. */
    ErrorAnswer closed(Predicate<R> closes, Function<R, com.google.rpc.Status> status) {
        return ErrorAnswer.of(status.apply(await(closes)));
    }

    /** Waits for the end of the stream, which must be an error, and returns that. */
    ErrorAnswer failure() {
        try {
            return ErrorAnswer.of(failure.get(DEADLINE_S, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        } catch (TimeoutException e) {
            throw new EnvironmentFailure("the stream did not fail in time", e);
        } catch (ExecutionException e) {
            throw new AssertionError("the stream did not fail", e);
        }
    }
}
