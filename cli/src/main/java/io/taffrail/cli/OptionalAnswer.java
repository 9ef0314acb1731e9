// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Wait for an answer without which a command can go on, such as one that only leads to a warning.
 */
public final class OptionalAnswer {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private OptionalAnswer() {}

    /** Returns the answer, or empty if the call fails or takes more than a few seconds. */
    public static <T> Optional<T> of(CompletableFuture<T> answer) {
        return within(answer, PATIENCE);
    }

    static <T> Optional<T> within(CompletableFuture<T> answer, Duration atMost) {
        try {
            return TaffrailClient.await(
                    answer.thenApply(Optional::of)
                            .completeOnTimeout(
                                    Optional.empty(), atMost.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TaffrailException e) {
            return Optional.empty();
        }
    }
}
