// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Reads the failures of futures. Any thread may call it. */
public final class Futures {
    private Futures() {}

    /**
     * Returns what went wrong, without the wrappers that futures add. A future hands its own
     * failure to a callback as it is, but wraps that of an earlier stage, and so do {@code join}
     * and {@code get}.
     *
     * @param thrown may be null, as in a callback after a success; the result is then null too
     */
    public static Throwable causeOf(Throwable thrown) {
        Throwable cause = thrown;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
