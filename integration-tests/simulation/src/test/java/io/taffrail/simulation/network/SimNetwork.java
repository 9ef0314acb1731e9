// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.network;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * Hosts and the links between them. A link can be cut in one direction. Packets sent over it then
 * wait, as with TCP, until the link is mended or one end times out and breaks the connection.
 */
public final class SimNetwork {
    private static final long FASTEST_NANOS = 30_000;
    private static final int SPREAD_NANOS = 400_000;
    private static final int MAX_PATIENCE_MS = 8_000;

    private record Link(int from, int to) implements Comparable<Link> {
        @Override
        public int compareTo(Link other) {
            return from != other.from
                    ? Integer.compare(from, other.from)
                    : Integer.compare(to, other.to);
        }
    }

    private final SimulatedScheduler scheduler;
    private final Deadline.Ticker ticker =
            new Deadline.Ticker() {
                @Override
                public long nanoTime() {
                    return scheduler.nanoTime();
                }
            };
    private final Map<Integer, SimHost> hosts = new TreeMap<>();
    private final Set<Link> cut = new TreeSet<>();
    private final Map<Link, Duration> slow = new TreeMap<>();
    private final List<SimConnection> connections = new ArrayList<>();
    private int lateArrivals;
    private final Map<String, UnaryOperator<byte[]>> lies = new TreeMap<>(); // by method

    public SimNetwork(SimulatedScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Adds a machine that does not listen yet. */
    public SimHost addHost(int id, HostPort address) {
        SimHost host = new SimHost(id, address);
        hosts.put(id, host);
        return host;
    }

    /** Returns the factory with which a process on {@code host} opens channels. */
    public ChannelFactory channelsOf(SimHost host, SimulatedProcess process) {
        return new ChannelFactory() {
            @Override
            public ManagedChannel open(HostPort address) {
                return channel(host, process, address);
            }

            @Override
            public Deadline deadlineAfter(Duration time) {
                return Deadline.after(time.toNanos(), TimeUnit.NANOSECONDS, ticker);
            }
        };
    }

    /** Returns the simulated time until a deadline. Refuses one that runs on the real clock. */
    long nanosUntil(Deadline deadline) {
        try {
            // gRPC compares only deadlines of one clock, and has no other way to tell their clock.
            var _ = deadline.isBefore(Deadline.after(0, TimeUnit.NANOSECONDS, ticker));
        } catch (AssertionError e) {
            throw new IllegalArgumentException(
                    "a real deadline would let a slow JVM change the run: use ChannelFactory.deadlineAfter",
                    e);
        }
        return deadline.timeRemaining(TimeUnit.NANOSECONDS);
    }

    private ManagedChannel channel(SimHost host, SimulatedProcess process, HostPort address) {
        return new SimChannel(
                this,
                new SimHost.Endpoint(host, process, process.executor("grpc-to-" + address)),
                address);
    }

    // Faults

    /** Blocks packets from one host to the other. */
    public void cut(int from, int to) {
        cut.add(new Link(from, to));
    }

    /** Unblocks the link and delivers the packets that waited. */
    public void mend(int from, int to) {
        if (cut.remove(new Link(from, to))) {
            List.copyOf(connections).forEach(connection -> connection.mended(from, to));
        }
    }

    /** Mends every link and removes all delays. */
    public void mendAll() {
        slow.clear();
        List.copyOf(cut).forEach(link -> mend(link.from(), link.to()));
    }

    /** Delays packets from one host to the other by up to {@code atMost}. */
    public void delay(int from, int to, Duration atMost) {
        slow.put(new Link(from, to), atMost);
    }

    public boolean isCut(SimHost from, SimHost to) {
        return cut.contains(new Link(from.id(), to.id()));
    }

    /** Returns whether a link from or to the host is cut. */
    public boolean isCutAnywhere(SimHost host) {
        return cut.stream().anyMatch(link -> link.from() == host.id() || link.to() == host.id());
    }

    /** Returns whether any link is cut or slow. */
    public boolean isDisturbed() {
        return !cut.isEmpty() || !slow.isEmpty();
    }

    /** Replaces all later answers of a method by what {@code lie} returns. */
    public void rewrite(String method, UnaryOperator<byte[]> lie) {
        lies.put(method, lie);
    }

    byte[] delivered(String method, byte[] answer) {
        return lies.getOrDefault(method, UnaryOperator.identity()).apply(answer);
    }

    /** Breaks the connections of a process that ended while its machine still runs. */
    public void ended(SimulatedProcess process) {
        List.copyOf(connections).forEach(connection -> connection.ended(process));
    }

    /** Returns whether the machine at {@code address} can be reached and refuses connections. */
    public boolean isRefused(SimHost from, HostPort address) {
        SimHost to = hostAt(address);
        return to.isPowered() && to.listening().isEmpty() && !isCut(from, to) && !isCut(to, from);
    }

    // For the parts of the network

    SimConnection connect(SimHost.Endpoint client, HostPort address) {
        SimConnection connection = new SimConnection(this, client, hostAt(address));
        connections.add(connection);
        return connection;
    }

    private SimHost hostAt(HostPort address) {
        return hosts.values().stream()
                .filter(host -> host.address().equals(address))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no host has " + address));
    }

    void broken(SimConnection connection) {
        connections.remove(connection);
    }

    /** Returns how often a packet arrived over a connection that its sender had closed. */
    public int lateArrivals() {
        return lateArrivals;
    }

    void cameLate() {
        lateArrivals++;
    }

    SimulatedScheduler scheduler() {
        return scheduler;
    }

    public long travelNanos(SimHost from, SimHost to) {
        Duration extra = slow.getOrDefault(new Link(from.id(), to.id()), Duration.ZERO);
        return FASTEST_NANOS
                + scheduler.random().nextInt(SPREAD_NANOS)
                + (long) (extra.toNanos() * scheduler.random().nextDouble());
    }

    /** Returns the time after which one end breaks a silent connection. */
    Duration patience() {
        return Duration.ofMillis(1_000L + scheduler.random().nextInt(MAX_PATIENCE_MS));
    }
}
