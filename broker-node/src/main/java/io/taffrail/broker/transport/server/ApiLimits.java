// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.taffrail.api.transport.TrustedProxies;
import java.time.Duration;

/**
 * Limits of the server.
 *
 * @param maxConnections maximum number of connections from clients and other brokers, at least 1;
 *     further ones are closed at once
 * @param maxConnectionsPerAddress the same for one IP address
 * @param maxStreamsPerConnection maximum number of calls at the same time on one connection, at
 *     least 1; clients delay further calls
 * @param maxRequestBytes maximum size of a message, at least 1024; larger ones end the call with
 *     REQUEST_TOO_LARGE. Must be above the {@code max.message.bytes} of every topic, so that a
 *     batch that is too large for its topic gets the topic's own error
 * @param connectionAge maximum age of a connection, ± 10 %, at least 1 ms; its streams end up to 40
 *     % later
 * @param stopGrace time that a stopping server waits for calls before it ends them
 * @param proxies addresses that stand for many clients, to which the limits apply instead
 */
public record ApiLimits(
        int maxConnections,
        int maxConnectionsPerAddress,
        int maxStreamsPerConnection,
        int maxRequestBytes,
        Duration connectionAge,
        Duration stopGrace,
        TrustedProxies proxies) {
    /** Limits of a broker without configuration. */
    public static final ApiLimits DEFAULTS =
            new ApiLimits(
                    10_000,
                    Integer.MAX_VALUE,
                    10_000,
                    32 << 20,
                    Duration.ofMinutes(30),
                    Duration.ofSeconds(10),
                    TrustedProxies.NONE);

    public ApiLimits {
        atLeast(1, maxConnections, "connections");
        atLeast(1, maxConnectionsPerAddress, "connections of an address");
        atLeast(1, maxStreamsPerConnection, "streams of a connection");
        atLeast(1 << 10, maxRequestBytes, "bytes of a request");
        atLeast(1, connectionAge.toMillis(), "milliseconds of a connection's age");
        atLeast(0, stopGrace.toMillis(), "milliseconds of grace at a stop");
    }

    /** Returns these limits with another number of connections. */
    public ApiLimits withMaxConnections(int connections) {
        return new ApiLimits(
                connections,
                maxConnectionsPerAddress,
                maxStreamsPerConnection,
                maxRequestBytes,
                connectionAge,
                stopGrace,
                proxies);
    }

    private static void atLeast(long least, long value, String what) {
        if (value < least) {
            throw new IllegalArgumentException(
                    "expected at least " + least + " " + what + ", found " + value);
        }
    }
}
