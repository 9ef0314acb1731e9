// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

/** Reason to end a connection, for the log. */
public final class BadClientException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public BadClientException(String message) {
        super(message);
    }

    public BadClientException(String message, Throwable cause) {
        super(message, cause);
    }
}
