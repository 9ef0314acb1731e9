// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

/**
 * Statement of a {@link Task.Handler} that no attempt can succeed. The record becomes a dead letter
 * at once. It also counts as the cause of another exception.
 */
public final class RejectException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public RejectException(String message) {
        super(message);
    }

    public RejectException(String message, Throwable cause) {
        super(message, cause);
    }
}
