// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.Attributes;
import io.grpc.ServerTransportFilter;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Transport filter that gives each connection of a server its {@link StreamLifetime}. It ends the
 * lifetime when the connection is old, so that clients spread over all current brokers, and when
 * the server stops.
 *
 * <p>When a stream ends with RECONNECT, its client opens the next one at once, and must not use the
 * same connection. Therefore gRPC's own maximum age comes first, at {@code age} ± 10 %: gRPC then
 * asks the client to open no more streams here. The streams end after that, at a random time
 * between {@code 1.2 age} and {@code 1.4 age}, so that clients that connected together do not
 * reconnect together.
 */
public final class ConnectionLifetimes extends ServerTransportFilter {
    /** Earliest end of the streams, as a multiple of the age. gRPC's own jitter is over by then. */
    private static final double EARLIEST = 1.2;

    private static final double LATEST = 1.4;

    private final Duration age;
    private final ScheduledExecutorService timer;
    private final RandomGenerator random;
    private final Map<StreamLifetime, Future<?>> ageing = new HashMap<>();
    private boolean stopped;

    /**
     * Creates the filter.
     *
     * @param age maximum age of a connection, as set in the gRPC server
     * @param timer calls the listeners of lifetimes, which must not block
     */
    public ConnectionLifetimes(
            Duration age, ScheduledExecutorService timer, RandomGenerator random) {
        this.age = age;
        this.timer = timer;
        this.random = random;
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        StreamLifetime lifetime = new StreamLifetime();
        if (!begin(lifetime)) {
            lifetime.end(shuttingDown());
        }
        return attributes.toBuilder().set(StreamLifetime.KEY, lifetime).build();
    }

    private synchronized boolean begin(StreamLifetime lifetime) {
        if (stopped) {
            return false;
        }
        double part = EARLIEST + (LATEST - EARLIEST) * random.nextDouble();
        long delayMs = (long) (age.toMillis() * part);
        ageing.put(
                lifetime,
                timer.schedule(() -> lifetime.end(tooOld()), delayMs, TimeUnit.MILLISECONDS));
        return true;
    }

    @Override
    public synchronized void transportTerminated(Attributes attributes) {
        StreamLifetime lifetime = attributes == null ? null : attributes.get(StreamLifetime.KEY);
        Future<?> end = lifetime == null ? null : ageing.remove(lifetime);
        if (end != null) {
            end.cancel(false);
        }
    }

    /**
     * Ends the streams of all connections, and of connections that are opened later. May be called
     * twice.
     */
    public void stop() {
        for (StreamLifetime lifetime : takeAll()) {
            lifetime.end(shuttingDown());
        }
    }

    private synchronized List<StreamLifetime> takeAll() {
        stopped = true;
        List<StreamLifetime> all = new ArrayList<>(ageing.keySet());
        ageing.values().forEach(end -> end.cancel(false));
        ageing.clear();
        return all;
    }

    private static LogFailure tooOld() {
        return LogFailure.of(
                LogError.RECONNECT,
                "this connection has reached its maximum age; open the stream again on a"
                        + " new one");
    }

    static LogFailure shuttingDown() {
        return LogFailure.of(LogError.SHUTTING_DOWN, "this broker is stopping");
    }
}
