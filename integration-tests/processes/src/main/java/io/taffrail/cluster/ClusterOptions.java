// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.node.NodeProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Nodes of a new cluster, and their settings.
 *
 * @param controllers ids of the nodes that vote
 * @param brokers ids of the nodes that hold replicas; a node may have both roles
 * @param relayed whether all connections to nodes go through relays, which can block them
 * @param sets settings of every node, each {@code key=value}; "{id}" stands for its id
 * @param jvmOptions options of every node's JVM
 */
public record ClusterOptions(
        Set<Integer> controllers,
        Set<Integer> brokers,
        boolean relayed,
        List<String> sets,
        List<String> jvmOptions) {
    public ClusterOptions {
        controllers = Set.copyOf(controllers);
        brokers = Set.copyOf(brokers);
        sets = List.copyOf(sets);
        jvmOptions = List.copyOf(jvmOptions);
    }

    /** Returns options for {@code nodes} nodes, from 0 on, each broker and controller. */
    public static ClusterOptions combined(int nodes) {
        Set<Integer> all = new TreeSet<>(IntStream.range(0, nodes).boxed().toList());
        return new ClusterOptions(all, all, false, List.of(), NodeProcess.SHORT_LIVED);
    }

    /** Returns these options, with relays between the nodes. */
    public ClusterOptions withRelays() {
        return new ClusterOptions(controllers, brokers, true, sets, jvmOptions);
    }

    /** Returns these options, with other controllers. */
    public ClusterOptions withControllers(Set<Integer> ids) {
        return new ClusterOptions(ids, brokers, relayed, sets, jvmOptions);
    }

    /** Returns these options, with other brokers. */
    public ClusterOptions withBrokers(Set<Integer> ids) {
        return new ClusterOptions(controllers, ids, relayed, sets, jvmOptions);
    }

    /** Returns these options, with additional settings. */
    public ClusterOptions with(String... more) {
        List<String> all = new ArrayList<>(sets);
        all.addAll(List.of(more));
        return new ClusterOptions(controllers, brokers, relayed, all, jvmOptions);
    }

    /** Returns these options, with other JVM options. */
    public ClusterOptions withJvmOptions(String... options) {
        return new ClusterOptions(controllers, brokers, relayed, sets, List.of(options));
    }

    /** Returns all node ids, ascending. */
    Set<Integer> nodes() {
        Set<Integer> all = new TreeSet<>(controllers);
        all.addAll(brokers);
        return all;
    }

    /**
     * Returns the value of the setting {@code roles} for a node. Nodes that join later are brokers.
     */
    String roles(int node) {
        if (!controllers.contains(node)) {
            return "broker";
        }
        return brokers.contains(node) ? "broker,controller" : "controller";
    }
}
