// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.grpc.StatusRuntimeException;
import io.taffrail.model.Futures;
import java.io.IOException;
import java.util.Objects;
import org.slf4j.LoggerFactory;

/**
 * Thrown if no recovery point can be taken at present. The message gives the reason in words for an
 * operator.
 */
public final class BackupFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BackupFailedException(String message) {
        super(message, null, false, false);
    }

    /** Returns the words for any failure of an attempt. */
    public static String describe(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        if (cause instanceof StatusRuntimeException status) {
            return Objects.requireNonNullElse(
                    status.getStatus().getDescription(), status.getMessage());
        }
        if (cause instanceof BackupFailedException || cause instanceof IOException) {
            return String.valueOf(cause.getMessage());
        }
        LoggerFactory.getLogger(BackupFailedException.class)
                .error("a task of the backups failed, and will be repeated", cause);
        return cause.toString();
    }
}
