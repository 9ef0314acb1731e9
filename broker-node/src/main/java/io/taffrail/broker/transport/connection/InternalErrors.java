// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.Futures;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers to calls whose handler threw an exception. A {@link StatusRuntimeException} is sent to
 * the client unchanged, and threads that accept no more work mean that the broker stops. Any other
 * exception is a bug: the client gets a number, and the log has the stack trace under that number.
 */
public final class InternalErrors {
    private static final Logger LOG = LoggerFactory.getLogger(InternalErrors.class);

    private InternalErrors() {}

    /** Returns the exception that ends a call of {@code method}. Logs a bug. */
    public static StatusRuntimeException toStatus(Throwable thrown, String method) {
        Throwable cause = Futures.causeOf(thrown);
        if (cause instanceof StatusRuntimeException decided) {
            return decided;
        }
        if (cause instanceof RejectedExecutionException) { // also from gRPC, for a late answer
            return StatusTranslator.toException(ConnectionLifetimes.shuttingDown());
        }
        String id = Long.toHexString(ThreadLocalRandom.current().nextLong());
        LOG.error("a call of {} failed with internal error {}", method, id, cause);
        return Status.INTERNAL
                .withDescription("internal error " + id + "; the broker's log has the details")
                .asRuntimeException();
    }

    /**
     * Returns the exception that ends a read-only stream of {@code method} after an {@link Error}.
     * Clients may open the stream again, because errors such as a lack of direct memory are
     * temporary. Logs the error.
     */
    public static StatusRuntimeException toRetriable(Error error, String method) {
        LOG.error(
                "a stream of {} ended because of an error; its client will open it again",
                method,
                error);
        return Status.UNAVAILABLE
                .withDescription("the broker could not continue this stream; open it again")
                .asRuntimeException();
    }
}
