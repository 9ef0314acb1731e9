// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.taffrail.api.transport.ChannelReconnection;
import io.taffrail.model.Backoff;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Brokers to which a connection did not open in time. The client goes on trying in the background,
 * so that no record waits for an old address or a slow resolver. Thread-safe.
 */
final class LateConnections {
    private static final Backoff PAUSES =
            new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));

    private record Attempt(ManagedChannel channel, long nextNanos, int count) {}

    private final Clock clock;
    private final Map<HostPort, Attempt> attempts = new HashMap<>();

    LateConnections(Clock clock) {
        this.clock = clock;
    }

    /** Counts an address as late until this channel to it is connected. */
    synchronized void add(HostPort address, ManagedChannel channel) {
        attempts.put(address, new Attempt(channel, clock.nanoTime(), 0));
    }

    /** Returns whether an address is still late. Connects again if an attempt is due. */
    boolean isLate(HostPort address) {
        ManagedChannel due;
        synchronized (this) {
            Attempt last = attempts.get(address);
            if (last == null || last.channel().getState(false) == ConnectivityState.READY) {
                attempts.remove(address);
                return false;
            }
            long now = clock.nanoTime();
            if (now - last.nextNanos() < 0) {
                return true;
            }
            int count = last.count() + 1;
            due = last.channel();
            attempts.put(address, new Attempt(due, now + PAUSES.after(count).toNanos(), count));
        }
        ChannelReconnection.prepare(due)
                .getState(true); // without the lock, because it may run callbacks
        return true;
    }
}
