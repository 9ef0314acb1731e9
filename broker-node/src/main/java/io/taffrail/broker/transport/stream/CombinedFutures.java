// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Combines a list of futures into one future of the list of their results. */
public final class CombinedFutures {

    private CombinedFutures() {}

    /** Completes with the results in their order, once all futures are done. Fails if one does. */
    public static <T> CompletableFuture<List<T>> list(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> futures.stream().map(CompletableFuture::join).toList());
    }
}
