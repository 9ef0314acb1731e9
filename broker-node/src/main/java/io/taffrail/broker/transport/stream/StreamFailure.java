// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import com.google.rpc.Status;
import io.grpc.Status.Code;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.CodecUnavailableException;
import java.util.Optional;
import org.slf4j.Logger;

/**
 * Answers to clients whose request failed with an exception. Netty and the JDK throw an {@link
 * OutOfMemoryError} if there is no direct memory left. This broker may have some again soon, so the
 * client should retry. A codec whose native library does not load stays unavailable until a
 * restart. Any other exception is a bug.
 */
public final class StreamFailure {
    private StreamFailure() {}

    /**
     * Logs an exception, and returns the status that ends the stream or call.
     *
     * @param what name of the stream or call for people, such as "a Fetch stream"
     */
    public static Status of(Throwable thrown, String what, Logger log) {
        LogFailure outOfMemory =
                LogFailure.of(LogError.OVERLOADED, "this broker has no memory left for " + what);
        return of(thrown, what, StatusTranslator.toStatus(outOfMemory), log);
    }

    /**
     * Does the same for a stream or call that writes. Without memory, the answer has no reason.
     * Clients then know that the records may be stored, whereas OVERLOADED would mean that they are
     * not.
     */
    public static Status ofWrite(Throwable thrown, String what, Logger log) {
        return of(
                thrown,
                what,
                status(Code.UNAVAILABLE, "the broker is out of memory: try later"),
                log);
    }

    private static Status of(Throwable wrapped, String what, Status outOfMemory, Logger log) {
        Throwable thrown = Futures.causeOf(wrapped);
        if (cause(thrown, OutOfMemoryError.class).isPresent()) {
            log.warn(
                    "{} ended because this process has no memory left for it: {}. Lower"
                            + " fetch.buffer.bytes, or give the process more direct memory"
                            + " (-XX:MaxDirectMemorySize) or heap (-Xmx)",
                    what,
                    thrown.toString());
            return outOfMemory;
        }
        Optional<CodecUnavailableException> codec = cause(thrown, CodecUnavailableException.class);
        if (codec.isPresent()) {
            log.error("{} failed: {}", what, codec.get().getMessage());
            return StatusTranslator.toStatus(of(codec.get()));
        }
        log.error("{} failed", what, thrown);
        return status(Code.INTERNAL, what + " failed; the broker's log says why");
    }

    /** Returns the failure for records that need a codec which this broker cannot load. */
    public static LogFailure of(CodecUnavailableException thrown) {
        return LogFailure.of(LogError.UNSUPPORTED_FORMAT, "on the broker, " + thrown.getMessage());
    }

    /** Returns the failure for a request that no worker thread accepts. */
    public static LogFailure noWorker() {
        return LogFailure.of(
                LogError.OVERLOADED, "no worker thread accepts the request; try again later");
    }

    private static Status status(Code code, String message) {
        return Status.newBuilder().setCode(code.value()).setMessage(message).build();
    }

    private static <T> Optional<T> cause(Throwable thrown, Class<T> type) {
        for (Throwable at = thrown; at != null; at = at.getCause()) {
            if (type.isInstance(at)) {
                return Optional.of(type.cast(at));
            }
        }
        return Optional.empty();
    }
}
