// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Decides whether the creation of a work queue failed only because the queue exists and an operator
 * has altered its settings. In that case the application goes on with the settings in effect.
 */
final class ExistingQueueCheck {
    private ExistingQueueCheck() {}

    /**
     * Completes with the settings in effect, or fails.
     *
     * @param trial validates a change to the wanted settings. That passes if the queue exists, and
     *     differs only in what can be altered.
     */
    static CompletableFuture<QueueSettings> accept(
            Throwable thrown, Supplier<CompletableFuture<QueueCalls.Stored>> trial) {
        if (!(Futures.causeOf(thrown) instanceof TaffrailException refusal)
                || !refusal.is(LogError.INVALID_CONFIG)) {
            return CompletableFuture.failedFuture(thrown);
        }
        return trial.get()
                .exceptionallyCompose(
                        other -> CompletableFuture.failedFuture(isMissing(other) ? refusal : other))
                .thenApply(stored -> {
                    HealthLog.LOG.warn("the queue stays as it is: {}", refusal.getMessage());
                    return stored.previous().orElseThrow();
                });
    }

    private static boolean isMissing(Throwable thrown) {
        return Futures.causeOf(thrown) instanceof TaffrailException refusal
                && refusal.code().equals("NOT_FOUND");
    }
}
