// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Threads of a server. They use java.nio, because epoll was no faster in our measurements and needs
 * another native library.
 *
 * @param acceptor one thread that accepts connections and also runs timers
 * @param workers threads that serve the connections, one for each processor; each connection
 *     belongs to one of them
 */
record EventLoops(EventLoopGroup acceptor, EventLoopGroup workers) implements AutoCloseable {
    /**
     * Time to accept tasks after the stop, because other threads may still write to ended streams.
     */
    private static final long QUIET_MS = 100;

    private static final long STOP_MS = 2_000;

    private static final long PROBE_MS = 250;

    private static final int WORKERS = Math.max(2, Runtime.getRuntime().availableProcessors());

    static EventLoops start() {
        return new EventLoops(
                new MultiThreadIoEventLoopGroup(
                        1, new DefaultThreadFactory("api-accept", true), NioIoHandler.newFactory()),
                new MultiThreadIoEventLoopGroup(
                        WORKERS, new DefaultThreadFactory("api", true), NioIoHandler.newFactory()));
    }

    ScheduledExecutorService timer() {
        return acceptor;
    }

    /**
     * Calls {@code listener} at each probe that finds the last two probes of a worker still
     * waiting.
     */
    void whileStalled(Runnable listener) {
        for (Executor worker : workers) {
            AtomicInteger waiting = new AtomicInteger();
            Runnable probe =
                    () -> {
                        if (waiting.get() >= 2) {
                            listener.run();
                        } else {
                            waiting.incrementAndGet();
                            worker.execute(waiting::decrementAndGet);
                        }
                    };
            var _ =
                    acceptor.scheduleWithFixedDelay(
                            probe, PROBE_MS, PROBE_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Stops the threads. Does not wait for their end. */
    @Override
    public void close() {
        var unused = acceptor.shutdownGracefully(QUIET_MS, STOP_MS, TimeUnit.MILLISECONDS);
        unused = workers.shutdownGracefully(QUIET_MS, STOP_MS, TimeUnit.MILLISECONDS);
    }
}
