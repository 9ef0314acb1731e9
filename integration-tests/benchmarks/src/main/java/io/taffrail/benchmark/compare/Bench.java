// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.cli.node.NodeAddresses;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Fresh cluster of one product, with its client. Each topic has a replica on every node. */
final class Bench implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Share of the used processor time below which the JIT compilers count as finished. */
    private static final double WARM_JIT_SHARE = 0.1;

    private static final Duration WARM_UP_STEP = Duration.ofSeconds(5);
    private static final Duration LONGEST_WARM_UP = Duration.ofMinutes(1);

    private final Product product;
    private final boolean slowDisk;
    private final List<NodeAddresses> addresses;
    private final List<Process> nodes = new ArrayList<>();
    private final Optional<HostPort> gatewayAddress;

    /** Nodes, and the gateway if there is one. */
    private final List<Process> servers = new ArrayList<>();

    private Client client; // null before the start
    private Path folder; // null before the start
    private double startMs;
    private int names;
    private boolean cold = true;

    Bench(Product product, Workload.Suite suite) {
        this.slowDisk = suite.slowDisk;
        this.product = product;
        this.gatewayAddress =
                product == Product.GATEWAY ? Optional.of(FreePorts.next()) : Optional.empty();
        this.addresses =
                Stream.generate(
                                () ->
                                        new NodeAddresses(
                                                FreePorts.next(),
                                                FreePorts.next(),
                                                FreePorts.next()))
                        .limit(suite.nodes)
                        .toList();
    }

    /** Starts the nodes, and waits until a record is acknowledged. */
    void start(Path folder) throws Exception {
        this.folder = folder;
        List<ProcessBuilder> commands = new ArrayList<>();
        for (int id = 0; id < addresses.size(); id++) {
            Path home = Files.createDirectories(folder.resolve("node-" + id));
            commands.add(
                    product.node(id, addresses, home, slowDisk)
                            .redirectErrorStream(true)
                            .redirectOutput(home.resolve("server.log").toFile()));
        }
        product.connect(bootstrap()).close(); // loads classes of the client before the time runs
        long startNanos = System.nanoTime();
        for (ProcessBuilder command : commands) {
            Process node = command.start();
            nodes.add(node);
            servers.add(node);
        }
        await("the nodes listen", () -> addresses.stream().allMatch(node -> listens(node.api())));
        if (gatewayAddress.isPresent()) {
            servers.add(
                    Product.gateway(gatewayAddress.get(), brokers())
                            .redirectErrorStream(true)
                            .redirectOutput(folder.resolve("gateway.log").toFile())
                            .start());
            await("the gateway listens", () -> listens(gatewayAddress.get()));
        }
        client = product.connect(bootstrap());
        await("the nodes accept a topic", this::storesARecord);
        startMs = (System.nanoTime() - startNanos) / 1e6;
    }

    private boolean listens(HostPort address) {
        if (!servers.stream().allMatch(Process::isAlive)) {
            throw new IllegalStateException(
                    "a node has ended during its start: see its server.log");
        }
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.port())) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private boolean storesARecord() throws Exception {
        try {
            writer(topic(Load.PROMPT), Load.PROMPT).close();
            return true;
        } catch (ExecutionException e) {
            return false; // not all brokers have registered yet
        }
    }

    static void await(String what, Callable<Boolean> condition) throws Exception {
        long endNanos = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.call()) {
            if (System.nanoTime() > endNanos) {
                throw new TimeoutException("not within " + PATIENCE + ": " + what);
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    Product product() {
        return product;
    }

    Client client() {
        return client;
    }

    String bootstrap() {
        return gatewayAddress.map(HostPort::toString).orElseGet(this::brokers);
    }

    private String brokers() {
        return addresses.stream()
                .map(node -> node.api().toString())
                .collect(Collectors.joining(","));
    }

    double startMs() {
        return startMs;
    }

    /**
     * Repeats work until the JIT compilers of nodes and client have finished with it. They share
     * the cores with the work, so the first time can take a minute for each node.
     */
    void warmUp(Callable<?> work) throws Exception {
        long endNanos = System.nanoTime() + LONGEST_WARM_UP.toNanos() * (cold ? nodes.size() : 1);
        cold = false;
        double share;
        do {
            share = jitShareDuring(work);
        } while (share > WARM_JIT_SHARE && System.nanoTime() - endNanos < 0);
        if (share > WARM_JIT_SHARE) {
            System.err.printf(
                    "not warm: the JIT compilers still take %.0f %% of the processor time%n",
                    100 * share);
        }
    }

    private double jitShareDuring(Callable<?> work) throws Exception {
        Usage before = usage();
        double jitBefore = jitSeconds();
        Usage used;
        do {
            work.call();
            used = usage().minus(before);
        } while (used.elapsed() < WARM_UP_STEP.toSeconds());
        return (jitSeconds() - jitBefore) / (used.brokers() + used.client());
    }

    private double jitSeconds() throws IOException {
        double seconds = JitTime.seconds(ProcessHandle.current());
        for (Process node : servers) {
            seconds += JitTime.seconds(node.toHandle());
        }
        return seconds;
    }

    /** Returns a new name for a topic or a group. */
    String name() {
        return "bench-" + ++names;
    }

    /** Creates a topic, whose first partition node 0 leads. Returns its name. */
    String topic(Load load) throws Exception {
        List<List<Integer>> replicas = new ArrayList<>();
        for (int partition = 0; partition < load.partitions(); partition++) {
            replicas.add(
                    IntStream.range(partition, partition + nodes.size())
                            .mapToObj(id -> id % nodes.size())
                            .toList());
        }
        String topic = name();
        client.createTopic(topic, replicas, load.fsync());
        return topic;
    }

    /** Returns a writer that is connected: it has stored an empty record in each partition. */
    Client.Writer writer(String topic, Load load) {
        Client.Writer writer = client.writer(topic, load);
        Latencies acknowledged = new Latencies();
        for (int partition = 0; partition < load.partitions(); partition++) {
            writer.send(partition, new byte[0], acknowledged.since(System.nanoTime()));
        }
        writer.flush();
        acknowledged.takeAcknowledgements(new EnumMap<>(Figure.class)); // fails if a record did
        return writer;
    }

    void kill(int node) {
        nodes.get(node).destroyForcibly();
    }

    /** Returns what brokers and client have used so far. */
    Usage usage() {
        return new Usage(
                System.nanoTime() / 1e9,
                servers.stream().mapToDouble(node -> cpuSeconds(node.toHandle())).sum(),
                cpuSeconds(ProcessHandle.current()));
    }

    private static double cpuSeconds(ProcessHandle process) {
        return process.info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
    }

    int nodeCount() {
        return nodes.size();
    }

    /** Returns what has been written to the nodes' disk so far, by any process. */
    DiskWrites diskWrites() throws IOException, InterruptedException {
        return DiskWrites.to(folder);
    }

    /** Returns the resident memory of the node that has most. */
    double rssMb() throws IOException {
        double kib = 0;
        for (Process node : nodes) {
            for (String line : Files.readAllLines(Path.of("/proc", "" + node.pid(), "status"))) {
                if (line.startsWith("VmRSS:")) {
                    kib = Math.max(kib, Double.parseDouble(line.replaceAll("\\D", "")));
                }
            }
        }
        return kib * 1024 / 1e6;
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
        servers.forEach(server -> server.destroyForcibly().onExit().join());
    }
}
