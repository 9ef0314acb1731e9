// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.taffrail.api.transport.Reconnection;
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
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    private record Attempt(ManagedChannel channel, long nextNanos, Duration pause) {}

    private final Clock clock;
    private final Map<HostPort, Attempt> attempts = new HashMap<>();

    LateConnections(Clock clock) {
        this.clock = clock;
    }

    /** Counts an address as late until this channel to it is connected. */
    synchronized void add(HostPort address, ManagedChannel channel) {
        attempts.put(address, new Attempt(channel, clock.nanoTime(), FIRST_PAUSE));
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
            Duration doubled = last.pause().multipliedBy(2);
            Duration pause = doubled.compareTo(LONGEST_PAUSE) < 0 ? doubled : LONGEST_PAUSE;
            due = last.channel();
            attempts.put(address, new Attempt(due, now + last.pause().toNanos(), pause));
        }
        Reconnection.prepare(due).getState(true); // without the lock, because it may run callbacks
        return true;
    }
}
