// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import com.google.common.base.Throwables;
import com.google.rpc.ErrorInfo;
import io.taffrail.api.transport.SocketOptions;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.HostPort;
import java.util.Optional;

/**
 * Checks that the client works with the versions of gRPC, protobuf and Netty that the application's
 * build has chosen. Without this check, a conflict ends a task on another thread, and the caller
 * sees only a timeout. Thread-safe.
 */
public final class LibraryVersionCheck {
    /** Found once, because only the first use of a broken class reports the cause. */
    private static final Optional<Throwable> CONFLICT = findConflict();

    private LibraryVersionCheck() {}

    /** Throws a {@link TaffrailException} with the cause if the client cannot work. */
    public static void requireCompatible() {
        if (CONFLICT.isPresent()) {
            throw ClientErrors.failedPrecondition(describe(CONFLICT.get()), CONFLICT.get());
        }
    }

    private static Optional<Throwable> findConflict() {
        try {
            var unusedMessages = ErrorInfo.getDefaultInstance();
            var unusedStubs = LogServiceGrpc.getInitProducerMethod();
            // A channel connects only with its first call.
            SocketOptions.channel(new HostPort("localhost", 1), Optional.empty())
                    .build()
                    .shutdownNow();
            return Optional.empty();
        } catch (LinkageError e) {
            return Optional.of(e);
        }
    }

    /** Returns the message for a conflict that showed only when a connection was used. */
    static Optional<String> conflictIn(Throwable thrown) {
        return Optional.ofNullable(thrown).stream()
                .flatMap(first -> Throwables.getCausalChain(first).stream())
                .filter(LinkageError.class::isInstance)
                .findFirst()
                .map(LibraryVersionCheck::describe);
    }

    private static String describe(Throwable conflict) {
        return "the Taffrail client does not work with this application's versions of gRPC, protobuf"
                + " or Netty. Use the versions that io.taffrail:client names, or depend on"
                + " io.taffrail:client-shaded instead. Cause: "
                + (conflict.getCause() == null ? conflict : conflict.getCause());
    }
}
