// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

/** Thrown if a node cannot start. The message says why, where, and what the operator can do. */
public final class NodeStartException extends Exception {
    private static final long serialVersionUID = 1;

    NodeStartException(String message) {
        super(message);
    }

    NodeStartException(String message, Throwable cause) {
        super(message, cause);
    }
}
