// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import java.io.IOException;

/**
 * Thrown if the server cannot listen on its address. The message tells the operator the reason and
 * what to do.
 */
public final class ApiListenException extends IOException {
    private static final long serialVersionUID = 1L;

    ApiListenException(String message, Throwable cause) {
        super(message, cause);
    }
}
