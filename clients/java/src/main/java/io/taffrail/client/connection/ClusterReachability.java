// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Tracks for how long a client has reached no broker. After the connect timeout, it lets calls fail
 * instead of being retried. Thread-safe.
 */
final class ClusterReachability {
    private final List<HostPort> bootstrap;
    private final long patienceNanos;
    private final BrokerChannels channels;
    private final Clock clock;
    private boolean failing;
    private long failingSinceNanos;

    ClusterReachability(ClientSettings settings, BrokerChannels channels, Clock clock) {
        this.bootstrap = settings.bootstrap();
        this.patienceNanos = settings.connectTimeout().toNanos();
        this.channels = channels;
        this.clock = clock;
    }

    /** Called when a broker answered. */
    synchronized void reached(HostPort address) {
        channels.answered(address);
        failing = false;
    }

    /**
     * Called when a call or a stream failed. If no broker could be reached for {@link
     * ClientSettings#connectTimeout}, returns the exception to fail with instead of retrying.
     */
    synchronized Optional<TaffrailException> failed(RpcFailure failure) {
        if (failure.answer().isPresent() && !failure.isOfConnection()) {
            reached(failure.address()); // a refusal is an answer too
        }
        if (!failure.isOfConnection()) {
            return Optional.empty();
        }
        channels.failed(failure.address());
        channels.outageLog().failed(unreachable(failure));
        if (!failing) {
            failing = true;
            failingSinceNanos = clock.nanoTime();
        }
        return clock.nanoTime() - failingSinceNanos >= patienceNanos
                ? Optional.of(unreachable(failure))
                : Optional.empty();
    }

    /**
     * Returns the exception that reports that no broker can be reached.
     *
     * @param failure failure at the last broker that was tried
     */
    TaffrailException unreachable(RpcFailure failure) {
        String addresses =
                bootstrap.stream().map(HostPort::toString).collect(Collectors.joining(", "));
        return new TaffrailException(
                "cannot reach any of " + addresses + ": " + why(failure),
                failure.reason().orElse(null),
                failure.code().name(),
                failure.answer().map(LogFailure::metadata).orElse(Map.of()),
                true,
                null);
    }

    private static String why(RpcFailure failure) {
        if (failure.message().contains("Connection refused")) {
            return "connection refused; is a server running? 'taffrail server' starts one";
        }
        // A server of another protocol may reset the connection before its answer is read.
        if (failure.message().contains("Network closed")
                || failure.message().contains("Connection reset")
                || failure.message().contains("Broken pipe")) {
            return failure.address()
                    + " closed the connection: its node stopped or requires TLS, or it does not speak gRPC";
        }
        return failure.message();
    }
}
