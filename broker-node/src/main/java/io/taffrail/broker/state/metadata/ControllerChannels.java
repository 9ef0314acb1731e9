// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Connections to the controllers, and the id of the active controller according to the last answer.
 * Thread-safe.
 */
public final class ControllerChannels implements AutoCloseable {
    private final ChannelFactory factory;
    private final Map<Integer, ControllerRoute> routes =
            new TreeMap<>(); // also of former controllers
    private final SortedSet<Integer> controllers = new TreeSet<>();
    private OptionalInt active = OptionalInt.empty();
    private int turn;
    private boolean closed;

    /**
     * Creates the connections, which connect when first used.
     *
     * @param controllers addresses of their APIs, by node id; at least one
     */
    public ControllerChannels(Map<Integer, HostPort> controllers, ChannelFactory factory) {
        this.factory = factory;
        controllers.forEach(
                (id, address) -> routes.put(id, ControllerRoute.configured(address, factory)));
        this.controllers.addAll(controllers.keySet());
    }

    private void add(int controllerId, HostPort address) {
        routes.computeIfAbsent(controllerId, id -> ControllerRoute.learned(address, factory))
                .isNamed(address);
        controllers.add(controllerId);
    }

    /** Returns a controller's id and address, for messages. */
    public synchronized String describe(int controllerId) {
        return controllerId + " at " + routes.get(controllerId).address();
    }

    /** Returns the ids and addresses of all controllers, for messages. */
    public synchronized String describe() {
        return controllers.stream().map(this::describe).collect(Collectors.joining(", "));
    }

    /** Returns the node ids of all controllers, as configured or as learned since. */
    public synchronized List<Integer> ids() {
        return List.copyOf(controllers);
    }

    /** Sets the controllers that the active controller named. Former ones are not asked again. */
    public synchronized void are(Map<Integer, HostPort> members) {
        if (closed || members.isEmpty()) {
            return;
        }
        members.forEach(this::add);
        controllers.retainAll(members.keySet());
    }

    /** Returns the connection to a controller. If it is broken, it connects again at once. */
    public synchronized ManagedChannel channel(int controllerId) {
        ManagedChannel channel = routes.get(controllerId).channel();
        return closed ? channel.shutdownNow() : channel;
    }

    /** Returns a deadline for a call on one of these connections. */
    public Deadline deadlineAfter(Duration time) {
        return factory.deadlineAfter(time);
    }

    /** Returns the node id of the active controller, or empty if it is unknown. */
    public synchronized OptionalInt active() {
        return active;
    }

    /** Returns the controller to ask next: the active one, or each in turn if it is unknown. */
    public synchronized int next() {
        if (active.isPresent()) {
            return active.getAsInt();
        }
        turn = (turn + 1) % controllers.size();
        return ids().get(turn);
    }

    /** Called when a controller answered as the active one. */
    public synchronized void isActive(int controllerId) {
        active = OptionalInt.of(controllerId);
        routes.get(controllerId).reached(true);
    }

    /**
     * Called when a controller does not answer, or is not the active one.
     *
     * @param said its error, which may name the active controller
     */
    public synchronized void isNotActive(int controllerId, Optional<LogFailure> said) {
        OptionalInt other = named(said);
        // If the answer names the controller that was asked, another node may have its address now.
        routes.get(controllerId)
                .reached(said.isPresent() && !other.equals(OptionalInt.of(controllerId)));
        other.ifPresent(id -> learn(id, said));
        if (other.isPresent() && controllers.contains(other.getAsInt())) {
            active = other;
        } else if (active.isPresent() && active.getAsInt() == controllerId) {
            active = OptionalInt.empty();
        }
    }

    /** Learns of a controller that has joined or moved since this node was configured. */
    private void learn(int controllerId, Optional<LogFailure> said) {
        if (closed) {
            return;
        }
        said.map(failure -> failure.metadata().get("controller_address"))
                .map(HostPort::parse)
                .ifPresent(address -> add(controllerId, address));
    }

    private static OptionalInt named(Optional<LogFailure> said) {
        String id = said.map(failure -> failure.metadata().get("controller_id")).orElse("");
        return id.matches("[0-9]{1,9}")
                ? OptionalInt.of(Integer.parseInt(id))
                : OptionalInt.empty();
    }

    @Override
    public synchronized void close() {
        closed = true;
        routes.values().forEach(ControllerRoute::close);
    }
}
