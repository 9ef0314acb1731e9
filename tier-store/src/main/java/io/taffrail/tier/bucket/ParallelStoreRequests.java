// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Runs one blocking request to the object store for each item of a list, with a limited number in
 * progress at a time.
 */
public final class ParallelStoreRequests {
    /** Number of requests at a time. It leaves half of a broker's threads to its readers. */
    private static final int LANES = 16;

    private ParallelStoreRequests() {}

    /** Work that waits for the store. */
    public interface Request<T, R> {
        R run(T item) throws IOException;
    }

    /** Completes with the results in the order of the items. Starts no more after a failure. */
    public static <T, R> CompletableFuture<List<R>> map(
            List<T> items, Request<T, R> request, Executor threads) {
        Map<Integer, R> results = new ConcurrentHashMap<>();
        AtomicInteger next = new AtomicInteger();
        Runnable lane =
                () -> {
                    for (int i = next.getAndIncrement();
                            i < items.size();
                            i = next.getAndIncrement()) {
                        try {
                            results.put(i, request.run(items.get(i)));
                        } catch (IOException e) {
                            next.set(items.size());
                            throw new CompletionException(e);
                        }
                    }
                };
        return CompletableFuture.allOf(
                        IntStream.range(0, Math.min(LANES, items.size()))
                                .mapToObj(any -> CompletableFuture.runAsync(lane, threads))
                                .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> IntStream.range(0, items.size()).mapToObj(results::get).toList());
    }

    /** Completes with the result of one request. */
    public static <T, R> CompletableFuture<R> call(
            T item, Request<T, R> request, Executor threads) {
        return map(List.of(item), request, threads).thenApply(results -> results.get(0));
    }
}
