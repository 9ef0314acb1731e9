// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Connections that wait for another request. There are at most as many as requests have run at
 * once. Thread-safe.
 */
final class IdleConnections implements AutoCloseable {
    /** Time after which servers and firewalls may have dropped a connection. */
    private static final long MAX_IDLE_NANOS = Duration.ofSeconds(5).toNanos();

    private record Idle(String authority, HttpConnection connection, long sinceNanos) {}

    private final Deque<Idle> idle = new ArrayDeque<>(); // the oldest first
    private boolean closed;

    synchronized Optional<HttpConnection> take(URI target) {
        while (!idle.isEmpty() && System.nanoTime() - idle.getFirst().sinceNanos > MAX_IDLE_NANOS) {
            idle.removeFirst().connection.close();
        }
        return idle.isEmpty() || !idle.getLast().authority.equals(target.getAuthority())
                ? Optional.empty()
                : Optional.of(idle.removeLast().connection);
    }

    synchronized void add(URI target, HttpConnection connection) {
        if (closed) {
            connection.close();
        } else {
            idle.addLast(new Idle(target.getAuthority(), connection, System.nanoTime()));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        idle.forEach(each -> each.connection.close());
        idle.clear();
    }
}
