// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.BrokerSummary.State;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.tier.store.StoreSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Nodes of a cluster as child processes, with all their files in one directory. One thread starts
 * nodes and waits for them. Any thread may stop them, and after that no node starts again.
 */
public final class LocalCluster {
    private static final Duration READY_WITHIN = Duration.ofMinutes(3);
    private static final Duration LOOK_EVERY = Duration.ofMillis(100);
    private static final int SHOWN_LINES = 15;
    private static final int SEARCHED_LINES = 100;
    private static final Pattern TAKEN_PORT =
            Pattern.compile("ddress already in use|is taken by another process");
    private static final String STORE = "tier.store=";

    /** Leaves out Java's second compiler, which takes the cores while several nodes start. */
    private static final List<String> QUICK_START = List.of("-XX:TieredStopAtLevel=1");

    private final String mainClass;
    private final List<String> tuning;
    private final Path directory;
    private final ClusterLayout layout;
    private final List<String> furtherSettings;
    private final Credentials credentials;
    private final List<ChildNode> processes = new ArrayList<>();
    private boolean stopping;

    /**
     * Creates a cluster without starting it.
     *
     * @param mainClass program with the command {@code server}
     * @param tuning options for the Java of every node
     * @param furtherSettings additional settings of every node, each as {@code key=value}
     */
    LocalCluster(
            String mainClass,
            List<String> tuning,
            Path directory,
            ClusterLayout layout,
            List<String> furtherSettings,
            Credentials credentials) {
        this.credentials = credentials;
        this.mainClass = mainClass;
        this.tuning = tuning;
        this.directory = directory.toAbsolutePath();
        this.layout = layout;
        this.furtherSettings = withSharedStore(furtherSettings, this.directory.resolve("tier"));
        layout.nodes().forEach(node -> processes.add(null));
    }

    /**
     * Returns settings that name one store for all nodes (S13). A relative path becomes absolute,
     * because each node has its own working directory.
     */
    static List<String> withSharedStore(List<String> settings, Path defaultStore) {
        List<String> shared = new ArrayList<>();
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            String value = parts[parts.length - 1].strip();
            if (!parts[0].strip().equals("tier.store")) {
                shared.add(setting);
            } else if (StoreSettings.isUrl(value) || value.startsWith("~")) {
                shared.add(STORE + value);
            } else if (!value.isEmpty()) {
                shared.add(STORE + Path.of(value).toAbsolutePath());
            }
        }
        if (shared.stream().noneMatch(setting -> setting.startsWith(STORE))) {
            shared.add(STORE + defaultStore);
        }
        return shared;
    }

    /**
     * Creates a cluster of {@code nodes} nodes on free ports, without starting it. It is for a
     * short visit, so its nodes trade their top speed for a quick start.
     */
    public static LocalCluster onFreePorts(String mainClass, Path directory, int nodes)
            throws IOException {
        return new LocalCluster(
                mainClass,
                QUICK_START,
                directory,
                ClusterLayout.onFreePorts(nodes),
                List.of(),
                Credentials.NONE);
    }

    public int size() {
        return processes.size();
    }

    /** Returns the addresses of all brokers, for clients. */
    public String bootstrap() {
        return layout.bootstrap();
    }

    public NodeAddresses addresses(int node) {
        return layout.nodes().get(node);
    }

    public Path logFile(int node) {
        return directoryOf(node).resolve("node.log");
    }

    private Path directoryOf(int node) {
        return directory.resolve("node-" + node);
    }

    /** Returns the process id of a node, which must have been started. */
    public synchronized long pid(int node) {
        return processes.get(node).pid();
    }

    synchronized ChildNode process(int node) {
        return processes.get(node);
    }

    /** Starts all nodes, without waiting until they are ready. */
    public void start() throws IOException {
        for (int node = 0; node < size(); node++) {
            start(node);
        }
    }

    /** Starts a node that is not running, without waiting until it is ready. */
    public synchronized void start(int node) throws IOException {
        if (stopping) {
            throw new CommandFailedException("stopped while node " + node + " was being started");
        }
        Files.createDirectories(directoryOf(node));
        List<String> settings = new ArrayList<>(furtherSettings);
        settings.addAll(layout.settingsOf(node, directoryOf(node).resolve("data")));
        processes.set(
                node,
                ChildNode.start(mainClass, tuning, directoryOf(node), settings, logFile(node)));
    }

    /** Waits until there is an active controller and all brokers are active. */
    public void awaitReady() throws IOException, InterruptedException {
        try (TaffrailClient client = CliClientFactory.openTo(bootstrap(), credentials)) {
            await(client, "the cluster is not ready", this::isReady);
        }
    }

    private boolean isReady(ClusterDescription cluster) {
        return cluster.activeControllerId().isPresent()
                && IntStream.range(0, size()).allMatch(node -> isActive(cluster, node));
    }

    /** Waits until a broker is active. */
    public void awaitActive(TaffrailClient client, int node)
            throws IOException, InterruptedException {
        await(client, "node " + node + " is not ready", cluster -> isActive(cluster, node));
    }

    private static boolean isActive(ClusterDescription cluster, int node) {
        return cluster.brokers().stream()
                .anyMatch(broker -> broker.brokerId() == node && broker.state() == State.ACTIVE);
    }

    private void await(
            TaffrailClient client, String otherwise, Predicate<ClusterDescription> condition)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + READY_WITHIN.toNanos();
        while (!holds(client, condition)) {
            OptionalInt ended = ended();
            if (ended.isPresent()) {
                throw endOf(ended.getAsInt());
            }
            if (System.nanoTime() > deadline) {
                throw new CommandFailedException(
                        otherwise + " after " + READY_WITHIN.toSeconds() + " s");
            }
            Thread.sleep(LOOK_EVERY.toMillis());
        }
    }

    /**
     * Returns whether the cluster meets the condition. Returns false at once if a node's process
     * ends.
     */
    private boolean holds(TaffrailClient client, Predicate<ClusterDescription> condition) {
        CompletableFuture<Object> answer =
                client.admin()
                        .describeCluster()
                        .handle((cluster, thrown) -> thrown == null && condition.test(cluster));
        List<CompletableFuture<?>> either = new ArrayList<>();
        either.add(answer);
        running().forEach(process -> either.add(process.ended().thenApply(exited -> false)));
        return (boolean)
                CompletableFuture.anyOf(either.toArray(new CompletableFuture<?>[0])).join();
    }

    private synchronized List<ChildNode> running() {
        return processes.stream().filter(process -> process != null).toList();
    }

    /** Returns a node whose process has ended although this object did not stop it. */
    private synchronized OptionalInt ended() {
        return IntStream.range(0, size())
                .filter(node -> processes.get(node) != null && !processes.get(node).isAlive())
                .findFirst();
    }

    private CommandFailedException endOf(int node) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add(
                "node %d ended unexpectedly with exit code %d. The last lines of its log %s:"
                        .formatted(node, process(node).exitCode(), logFile(node)));
        ChildNode.lastLines(logFile(node), SHOWN_LINES)
                .forEach(line -> lines.add(line.replace("\t", "  ")));
        return new CommandFailedException(lines, null);
    }

    /** Kills a node as {@code kill -9} does, and returns when its process has ended. */
    public void kill(int node) {
        ChildNode process;
        synchronized (this) {
            process = processes.set(node, null);
        }
        process.kill();
    }

    /** Kills all nodes as {@code kill -9} does. None can be started again. */
    public void killAll() {
        stopping();
        running().forEach(ChildNode::kill);
    }

    /** Stops all nodes cleanly. None can be started again. */
    void stop() {
        stopping();
        running().forEach(ChildNode::askToStop);
        running().forEach(ChildNode::awaitStop);
    }

    private synchronized void stopping() {
        stopping = true;
    }

    /** Returns whether the cluster is being stopped. Failures during that time are not errors. */
    public synchronized boolean isStopping() {
        return stopping;
    }

    /** Returns whether a node failed because one of its ports was in use. */
    public boolean foundPortTaken() throws IOException {
        for (int node = 0; node < size(); node++) {
            if (Files.exists(logFile(node))
                    && ChildNode.lastLines(logFile(node), SEARCHED_LINES).stream()
                            .anyMatch(TAKEN_PORT.asPredicate())) {
                return true;
            }
        }
        return false;
    }
}
