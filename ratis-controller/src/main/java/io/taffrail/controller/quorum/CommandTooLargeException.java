// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/** Reports that a command is too large for an entry of the controllers' log. Retries fail too. */
public final class CommandTooLargeException extends Exception {
    private static final long serialVersionUID = 1;

    private final long bytes;
    private final long limit;

    /**
     * @param bytes size of the command in the log
     * @param limit maximum size
     */
    public CommandTooLargeException(long bytes, long limit) {
        super(
                String.format(
                        "the change needs %d bytes in the controllers' log, but at most %d are"
                                + " allowed: shorten it, or split it into several changes",
                        bytes, limit));
        this.bytes = bytes;
        this.limit = limit;
    }

    /** Returns the refusal for the client that requested the command. */
    public LogFailure failure() {
        return LogFailure.of(LogError.CHANGE_TOO_LARGE, getMessage())
                .with("limit", limit)
                .with("size", bytes);
    }
}
