// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.TaffrailException;
import io.taffrail.console.live.CachedAdminQuery;
import io.taffrail.console.web.ConsoleRequestException;

/**
 * Translates an exception to the HTTP status and the sentence that a page of the web console shows.
 */
public final class ConsoleErrorTranslator {
    private ConsoleErrorTranslator() {}

    public static ConsoleRequestException explain(RuntimeException failure) {
        if (failure instanceof ConsoleRequestException refusal) {
            return refusal;
        }
        if (failure instanceof TaffrailException known) {
            return new ConsoleRequestException(
                    status(known), ConsoleFormat.sentence(known.getMessage()));
        }
        if (failure
                instanceof IllegalArgumentException) { // the client's checks of names and values
            return ConsoleRequestException.invalid(
                    ConsoleFormat.sentence(String.valueOf(failure.getMessage())));
        }
        return new ConsoleRequestException(500, "The console has failed. Its log says why.");
    }

    private static int status(TaffrailException failure) {
        return switch (failure.code()) {
            case "UNAUTHENTICATED" -> 401;
            case "PERMISSION_DENIED" -> 403;
            case "NOT_FOUND" -> 404;
            default -> CachedAdminQuery.isOutage(failure) ? 503 : 400;
        };
    }
}
