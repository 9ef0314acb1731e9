// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

/**
 * Thrown to close the connection of a Kafka client that has broken a rule or a limit. The message
 * gives the reason, for the log.
 */
public final class BadClientException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public BadClientException(String message) {
        super(message);
    }

    public BadClientException(String message, Throwable cause) {
        super(message, cause);
    }
}
