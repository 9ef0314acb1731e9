// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import java.io.IOException;

/**
 * Failure to use the data directory. The message is for the operator: what is wrong, where, and
 * what to do about it.
 */
public final class DataDirectoryException extends IOException {
    private static final long serialVersionUID = 1;

    DataDirectoryException(String message) {
        super(message);
    }

    DataDirectoryException(String message, Throwable cause) {
        super(message, cause);
    }
}
