// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

/**
 * Statement of a handler that no attempt can succeed. The record gets no further one: a queue makes
 * it a dead letter, and a {@link Processor} follows its {@link OnFailure}. With {@link
 * OnFailure#RETRY}, the processor ends with an error. It also counts as the cause of another
 * exception.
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
