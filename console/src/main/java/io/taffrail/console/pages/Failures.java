// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.TaffrailException;
import io.taffrail.console.live.Reading;
import io.taffrail.console.web.Refusal;

/** Translator of failures to what a page says. */
public final class Failures {
    private Failures() {}

    public static Refusal explain(RuntimeException failure) {
        if (failure instanceof Refusal refusal) {
            return refusal;
        }
        if (failure instanceof TaffrailException known) {
            return new Refusal(status(known), Format.sentence(known.getMessage()));
        }
        if (failure
                instanceof IllegalArgumentException) { // the client's checks of names and values
            return Refusal.invalid(Format.sentence(String.valueOf(failure.getMessage())));
        }
        return new Refusal(500, "The console has failed. Its log says why.");
    }

    private static int status(TaffrailException failure) {
        return switch (failure.code()) {
            case "UNAUTHENTICATED" -> 401;
            case "PERMISSION_DENIED" -> 403;
            case "NOT_FOUND" -> 404;
            default -> Reading.isOutage(failure) ? 503 : 400;
        };
    }
}
