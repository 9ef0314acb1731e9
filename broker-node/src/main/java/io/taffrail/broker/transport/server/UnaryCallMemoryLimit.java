// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.MethodDescriptor;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory that the handlers of clients' unary calls need together. Closing a connection
 * does not free that memory, because work such as a lookup or a request to the controller outlasts
 * its call. So large calls are refused before they are parsed. Thread-safe.
 */
final class UnaryCallMemoryLimit {
    private static final Logger LOG = LoggerFactory.getLogger(UnaryCallMemoryLimit.class);

    /** Size up to which a call is always served, so that large ones cannot lock others out. */
    private static final long SMALL_BYTES = 16 << 10;

    /** Time for which a cancelled call still counts. A lookup of a partition ends within it. */
    private static final Duration AFTER_CANCEL = Duration.ofSeconds(3);

    private final long limitBytes;
    private final ScheduledExecutorService timer;
    private long bytes; // guarded by this
    private boolean refusing; // since the memory was last unused; guarded by this

    UnaryCallMemoryLimit(long limitBytes, ScheduledExecutorService timer) {
        this.limitBytes = limitBytes;
        this.timer = timer;
    }

    /**
     * Admits a request, and returns the bytes to release at the end of its call. A single call may
     * exceed the limit.
     *
     * @throws StatusRuntimeException if there is no room for it
     */
    long admit(MethodDescriptor<?, ?> method, long encodedBytes, long parsedBytes) {
        if (method.getType() != MethodDescriptor.MethodType.UNARY || isInternal(method)) {
            return 0;
        }
        // An item of most requests gets futures, timers and a result. A record gets only a place.
        boolean records =
                method.getFullMethodName()
                        .equals(LogServiceGrpc.getAppendMethod().getFullMethodName());
        long needed = 2 * encodedBytes + (records ? 2 : 6) * parsedBytes;
        if (needed <= SMALL_BYTES) {
            return 0;
        }
        take(needed);
        return needed;
    }

    /** Returns whether only nodes call this method. */
    static boolean isInternal(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName().startsWith("taffrail.internal.");
    }

    private synchronized void take(long needed) {
        if (bytes == 0 || bytes + needed <= limitBytes) {
            bytes += needed;
            return;
        }
        String why =
                "calls in progress need %d bytes, and this node's heap (-Xmx) allows %d"
                        .formatted(bytes, limitBytes);
        if (!refusing) {
            refusing = true;
            LOG.warn("refusing large calls, because {}", why);
        }
        throw StatusTranslator.toException(
                LogFailure.of(
                        LogError.OVERLOADED, why + "; try again later, or send less at a time"));
    }

    /** Called at the end of a call, with the result of {@link #admit}. */
    void release(long admittedBytes, boolean cancelled) {
        if (admittedBytes == 0) {
            return;
        }
        if (!cancelled) {
            subtract(admittedBytes);
            return;
        }
        try {
            var _ =
                    timer.schedule(
                            () -> subtract(admittedBytes),
                            AFTER_CANCEL.toNanos(),
                            TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // The server has stopped.
        }
    }

    private synchronized void subtract(long admittedBytes) {
        bytes -= admittedBytes;
        refusing &= bytes > 0;
    }

    synchronized long bytes() {
        return bytes;
    }
}
