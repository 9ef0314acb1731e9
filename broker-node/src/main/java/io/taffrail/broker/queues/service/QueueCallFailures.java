// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.concurrent.CompletableFuture;

/**
 * Converts between the failures of futures and {@link LogFailure} for the calls of work queues, and
 * tells which failures are transient.
 */
final class QueueCallFailures {
    private QueueCallFailures() {}

    /** Returns the reason of a failed call. One without a reason counts as passing. */
    static LogFailure of(Throwable thrown) {
        return StatusTranslator.fromException(thrown)
                .orElseGet(() ->
                        LogFailure.of(
                                LogError.LEADER_UNKNOWN, String.valueOf(thrown.getMessage())));
    }

    /** Returns whether another coordinator, or the same one soon, may answer the same request. */
    static boolean isPassing(Throwable thrown) {
        Status.Code code = Status.fromThrowable(thrown).getCode();
        return code == Status.Code.UNAVAILABLE
                || code == Status.Code.DEADLINE_EXCEEDED
                || of(thrown).error() == LogError.DISK_FULL;
    }

    static <T> CompletableFuture<T> future(LogFailure why) {
        return CompletableFuture.failedFuture(StatusTranslator.toException(why));
    }

    /** Step that may refuse its request. */
    interface Step<T> {
        CompletableFuture<T> begin() throws RefusedException;
    }

    /** Begins a step, whose refusal becomes the failure of its future. */
    static <T> CompletableFuture<T> unlessRefused(Step<T> step) {
        try {
            return step.begin();
        } catch (RefusedException e) {
            return future(e.failure());
        }
    }
}
