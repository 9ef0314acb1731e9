// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Fetches all pages of the answer to an admin call, one after the other, by following the page
 * tokens.
 */
final class AdminPagination {
    private AdminPagination() {}

    /**
     * Asks for one page after the other, and returns all of them.
     *
     * @param ask sends the request with a page token, which is empty for the first page
     * @param nextToken reads the token of the next page, which is empty after the last
     */
    static <A> CompletableFuture<List<A>> all(
            Function<String, CompletableFuture<A>> ask, Function<A, String> nextToken) {
        return from("", new ArrayList<>(), ask, nextToken);
    }

    private static <A> CompletableFuture<List<A>> from(
            String token,
            List<A> pages,
            Function<String, CompletableFuture<A>> ask,
            Function<A, String> nextToken) {
        return ask.apply(token)
                .thenCompose(page -> {
                    pages.add(page);
                    String next = nextToken.apply(page);
                    return next.isEmpty()
                            ? CompletableFuture.completedFuture(pages)
                            : from(next, pages, ask, nextToken);
                });
    }

    /** Returns the elements of a repeated field from all pages. */
    static <A, E> List<E> join(List<A> pages, Function<A, List<E>> field) {
        return pages.stream().flatMap(page -> field.apply(page).stream()).toList();
    }
}
