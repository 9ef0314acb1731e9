// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

/**
 * Reports that this node is not the active controller, so a command was not committed here, or may
 * not have been.
 */
public final class NotActiveException extends Exception {
    private static final long serialVersionUID = 1;

    public NotActiveException(String message) {
        super(message);
    }

    public NotActiveException(String message, Throwable cause) {
        super(message, cause);
    }
}
