// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Optional;

/**
 * Describes the page of a list that a client requests, from the page size and page token of its
 * request (AIP-158). It also creates the token for the next page.
 *
 * @param size maximum number of items, 1 to 5,000
 * @param after last item of the previous page, as written in its token; empty for the first page
 */
public record ListPage(int size, Optional<String> after) {
    private static final int USUAL_SIZE = 500;
    private static final int MAX_SIZE = 5_000;

    /** Returns the requested page. Throws if the size is negative or the token is invalid. */
    public static ListPage of(int pageSize, String pageToken) {
        if (pageSize < 0) {
            throw InvalidArgument.of("page_size", "must not be negative, found " + pageSize);
        }
        int size = pageSize == 0 ? USUAL_SIZE : Math.min(pageSize, MAX_SIZE);
        return new ListPage(
                size, pageToken.isEmpty() ? Optional.empty() : Optional.of(decoded(pageToken)));
    }

    private static String decoded(String token) {
        try {
            return new String(Base64.getUrlDecoder().decode(token), UTF_8);
        } catch (IllegalArgumentException e) {
            throw foreignToken();
        }
    }

    /** Returns the token for the page after {@code lastItem}. */
    public static String tokenAfter(String lastItem) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(lastItem.getBytes(UTF_8));
    }

    /**
     * Returns the number after that of the last item, for lists of numbered items. 0 on the first
     * page.
     */
    public int firstNumber() {
        try {
            int last = after.map(Integer::parseInt).orElse(-1);
            if (last < -1 || last == Integer.MAX_VALUE) {
                throw foreignToken();
            }
            return last + 1;
        } catch (NumberFormatException e) {
            throw foreignToken();
        }
    }

    private static RuntimeException foreignToken() {
        return InvalidArgument.of(
                "page_token", "must be the next_page_token of an earlier response");
    }
}
