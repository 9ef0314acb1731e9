// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class FuturesTest {
    private final IOException failure = new IOException("full", new IllegalStateException());
    private final CompletableFuture<String> failed = CompletableFuture.failedFuture(failure);

    private static Throwable seenByCallback(CompletableFuture<String> future) {
        return future.handle((value, thrown) -> Futures.causeOf(thrown)).join();
    }

    @Test
    void everyWayToReadAFutureGivesTheSameCause() {
        assertThat(seenByCallback(failed)).isSameAs(failure);
        assertThat(seenByCallback(failed.thenApply(String::strip))).isSameAs(failure);
        assertThat(Futures.causeOf(catchThrowable(failed::join))).isSameAs(failure);
        assertThat(Futures.causeOf(new CompletionException(catchThrowable(failed::get))))
                .isSameAs(failure);
    }

    @Test
    void aWrapperWithoutACauseIsTheFailure() {
        CompletionException empty = new CompletionException("no cause", null);
        assertThat(Futures.causeOf(empty)).isSameAs(empty);
    }

    @Test
    void aSuccessHasNoCause() {
        assertThat(seenByCallback(CompletableFuture.completedFuture("done"))).isNull();
    }
}
