// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

/**
 * Ends a request that the web console does not carry out, with an HTTP status and a message for the
 * user.
 */
public final class ConsoleRequestException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int status;

    public ConsoleRequestException(int status, String message) {
        super(message, null, false, false);
        this.status = status;
    }

    /** Returns the refusal of wrong input. */
    public static ConsoleRequestException invalid(String message) {
        return new ConsoleRequestException(400, message);
    }

    /** Returns the status of HTTP. */
    public int status() {
        return status;
    }
}
