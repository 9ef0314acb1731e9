// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Fetches all pages of a list from the cluster for the Kafka gateway, one after the other, and
 * joins their items.
 */
public record GatewayPagination<P, T>(
        Function<String, CompletableFuture<P>> call,
        Function<P, List<T>> items,
        Function<P, String> nextToken) {
    public static <P, T> CompletableFuture<List<T>> all(
            Function<String, CompletableFuture<P>> call,
            Function<P, List<T>> items,
            Function<P, String> nextToken) {
        return new GatewayPagination<>(call, items, nextToken).from("", new ArrayList<>());
    }

    private CompletableFuture<List<T>> from(String token, List<T> found) {
        return call.apply(token)
                .thenCompose(page -> {
                    found.addAll(items.apply(page));
                    return nextToken.apply(page).isEmpty()
                            ? completedFuture(found)
                            : from(nextToken.apply(page), found);
                });
    }
}
