// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.cli.node.NodeAddresses;
import io.taffrail.node.NodeProcess;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Cluster in which each node is a process, with its data in a folder {@code node-ID}. All nodes get
 * the same list of addresses. Not thread-safe.
 */
public final class ClusterProcesses implements AutoCloseable {
    private final Path folder;
    private final ClusterOptions options;
    private final Links links = new Links();
    private final Map<Integer, Addresses> addresses = new TreeMap<>();
    private final Map<Integer, ClusterNode> nodes = new ConcurrentSkipListMap<>();
    private final SocketOwners owners = new SocketOwners(this::nodesByPid);

    /** Addresses on which a node listens, and those at which others reach it, through relays. */
    private record Addresses(NodeAddresses own, NodeAddresses reached) {
        static Addresses choose(boolean relayed) {
            NodeAddresses own = free();
            return new Addresses(own, relayed ? free() : own);
        }

        private static NodeAddresses free() {
            return new NodeAddresses(FreePorts.next(), FreePorts.next(), FreePorts.next());
        }
    }

    private ClusterProcesses(Path folder, ClusterOptions options) {
        this.folder = folder;
        this.options = options;
    }

    /** Returns whether this system supports relays between nodes. Only Linux does. */
    public static boolean canRelay() {
        return SocketOwners.areShown();
    }

    /** Starts all nodes at once, and waits until all are ready. */
    public static ClusterProcesses start(Path folder, ClusterOptions options) throws IOException {
        return start(folder, options, node -> {});
    }

    /**
     * Starts all nodes at once, and waits until all are ready.
     *
     * @param prepare called with each node before its first start
     */
    public static ClusterProcesses start(
            Path folder, ClusterOptions options, Consumer<NodeProcess> prepare) throws IOException {
        ClusterProcesses cluster = new ClusterProcesses(folder, options);
        try {
            for (int id : options.nodes()) {
                cluster.addresses.put(id, Addresses.choose(options.relayed()));
            }
            for (int id : options.nodes()) {
                ClusterNode node = cluster.prepare(id, List.of());
                prepare.accept(node.process());
                node.launch();
            }
            for (ClusterNode node : cluster.nodes()) {
                node.awaitReady();
            }
            return cluster;
        } catch (IOException | RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    /** Adds a broker that is not a controller, and waits until it is ready. */
    public ClusterNode addBroker(int id, String... sets) throws IOException {
        ClusterNode node = prepareBroker(id, sets);
        node.start();
        return node;
    }

    /** Adds a broker that is not a controller, without starting it. */
    public ClusterNode prepareBroker(int id, String... sets) throws IOException {
        addresses.put(id, Addresses.choose(options.relayed()));
        return prepare(id, List.of(sets));
    }

    /**
     * Adds a controller that is not a broker, without waiting until it is ready: it needs a vote
     * first.
     */
    public ClusterNode addController(int id) throws IOException {
        addresses.put(id, Addresses.choose(options.relayed()));
        String listed = controllers() + "," + addresses.get(id).reached().controllerEntry(id);
        ClusterNode node = prepare(id, "controller", listed, List.of());
        node.launch();
        return node;
    }

    /**
     * Adds a node that is broker and controller, without waiting until it is ready: it needs a vote
     * first.
     *
     * @param listed ids of all controllers in its configuration, including its own
     */
    public ClusterNode addCombined(int id, Set<Integer> listed) throws IOException {
        for (int each : listed) {
            addresses.computeIfAbsent(each, unknown -> Addresses.choose(options.relayed()));
        }
        ClusterNode node = prepare(id, "broker,controller", controllers(listed), List.of());
        node.launch();
        return node;
    }

    /**
     * Stops a node with SIGTERM and starts it with other settings, without waiting until it is
     * ready.
     *
     * @param listed ids of all controllers in its configuration; the node is one if it is listed
     */
    public ClusterNode reconfigure(int id, Set<Integer> listed) throws IOException {
        node(id).terminate();
        remove(node(id));
        String roles = listed.contains(id) ? "broker,controller" : "broker";
        ClusterNode node = prepare(id, roles, controllers(listed), List.of());
        node.launch();
        return node;
    }

    /** Gives a node another Raft address, which it uses once it has been reconfigured. */
    public void changeRaftAddress(int id) {
        NodeAddresses old = addresses.get(id).own();
        NodeAddresses changed = new NodeAddresses(old.api(), FreePorts.next(), old.http());
        addresses.put(id, new Addresses(changed, changed));
    }

    /** Kills a node's process for good, and keeps its data. */
    public void remove(ClusterNode node) throws IOException {
        nodes.remove(node.id());
        node.close();
    }

    private ClusterNode prepare(int id, List<String> more) throws IOException {
        return prepare(id, options.roles(id), controllers(), more);
    }

    private ClusterNode prepare(int id, String roles, String controllers, List<String> more)
            throws IOException {
        Addresses node = addresses.get(id);
        List<String> sets = new ArrayList<>(options.sets());
        sets.replaceAll(set -> set.replace("{id}", Integer.toString(id)));
        sets.addAll(more);
        sets.add("node.id=" + id);
        sets.add("roles=" + roles);
        sets.add("controllers=" + controllers);
        sets.addAll(node.own().settings());
        sets.add("api.advertised=" + node.reached().api());
        Path home = Files.createDirectories(folder.resolve("node-" + id));
        ClusterNode prepared =
                new ClusterNode(
                        id,
                        NodeProcess.prepare(home, options.jvmOptions(), sets),
                        node.reached().api(),
                        options.relayed() ? relays(id, node) : List.of());
        nodes.put(id, prepared);
        return prepared;
    }

    private List<Relay> relays(int id, Addresses node) {
        return List.of(
                new Relay(node.reached().api(), node.own().api(), id, links, owners::opener),
                new Relay(node.reached().raft(), node.own().raft(), id, links, owners::opener));
    }

    private Map<Long, Integer> nodesByPid() {
        return nodes().stream()
                .filter(ClusterNode::isAlive)
                .collect(Collectors.toMap(ClusterNode::pid, ClusterNode::id));
    }

    private String controllers() {
        return controllers(options.controllers());
    }

    private String controllers(Set<Integer> ids) {
        return ids.stream()
                .sorted()
                .map(id -> addresses.get(id).reached().controllerEntry(id))
                .collect(Collectors.joining(","));
    }

    /** Returns the nodes, in the order of their ids. */
    public Collection<ClusterNode> nodes() {
        return nodes.values();
    }

    /** Returns the node with this id. */
    public ClusterNode node(int id) {
        return nodes.get(id);
    }

    /** Returns the links between the nodes. They have an effect only if there are relays. */
    public Links links() {
        return links;
    }

    /** Returns the addresses of all brokers, for clients. */
    public String bootstrap() {
        return nodes().stream()
                .filter(node -> options.roles(node.id()).contains("broker"))
                .map(node -> node.api().toString())
                .collect(Collectors.joining(","));
    }

    /**
     * Blocks the traffic between a node and all others, in both directions. Clients still reach it.
     */
    public void isolate(int id) {
        for (ClusterNode other : nodes()) {
            if (other.id() != id) {
                links.cutBoth(id, other.id());
            }
        }
    }

    @Override
    public void close() throws IOException {
        links.heal();
        for (ClusterNode node : nodes()) {
            node.close();
        }
    }
}
