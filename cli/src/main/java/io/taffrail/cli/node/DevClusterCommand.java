// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.Plural;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.console.ConsoleCommand;
import io.taffrail.cli.kafka.KafkaGatewayCommand;
import io.taffrail.client.Credentials;
import io.taffrail.console.Console;
import io.taffrail.kafka.KafkaGateway;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code taffrail dev-cluster}: its options. {@link DevClusterSupervisor} keeps the nodes running.
 */
@Command(
        name = "dev-cluster",
        description = {
            "Run a development cluster of several nodes on this machine, until Ctrl-C.",
            "Run the same command again to continue with the same data. Three or more nodes have"
                    + " three controllers, fewer nodes have one. If a node ends, for example after"
                    + " kill -9, the command reports it and restarts the node after a few seconds."
                    + " A node that ended soon after its start is not restarted."
        })
public final class DevClusterCommand implements Callable<Integer> {
    private static final int MOST_NODES = 100;
    private static final int DEFAULT_NODES = 3;
    private static final int DEFAULT_PORT = 9650;

    private final Streams streams;
    private final String mainClass;

    @Spec private CommandSpec spec;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Run N nodes. Default: the number in the existing data, or 3.")
    private Integer nodes;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            required = true,
            description =
                    "Store the data and logs of all nodes in DIR, which is created if it does not"
                            + " exist.")
    private Path directory;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "Use PORT + 10 n as the client port of node n, and the next two ports for Raft"
                            + " and HTTP. Default: the port in the existing data, or 9650.")
    private Integer port;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Change a setting of every node. Can be repeated.")
    private List<String> sets = List.of();

    @Option(
            names = "--secure",
            description =
                    "Enforce TLS and permissions. Creates a CA and certificates in "
                            + "DIR/tls, with the profiles 'default' for an administrator and 'app' "
                            + "for a client without permissions.")
    private boolean secure;

    @Option(
            names = "--kafka",
            description =
                    "Also serve Kafka's protocol, on port 9092 if that is free. Its clients create topics on demand.")
    private boolean kafka;

    /**
     * Creates the command.
     *
     * @param mainClass program with the command {@code server}, for the child processes
     */
    public DevClusterCommand(Streams streams, String mainClass) {
        this.streams = streams;
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireSense();
        LocalCluster cluster = cluster(layout());
        AtExit stop = AtExit.run(cluster::stop);
        try {
            start(cluster);
            // Beside nodes on other ports, the usual one is left to another cluster.
            boolean usual = cluster.addresses(0).api().port() == DEFAULT_PORT;
            Credentials identity =
                    secure ? new DevSecurity(directory).administrator() : Credentials.NONE;
            try (Console console =
                            ConsoleCommand.startBeside(
                                    cluster.bootstrap(),
                                    identity,
                                    usual ? ConsoleCommand.PORT : 0);
                    KafkaGateway gateway =
                            kafka
                                    ? KafkaGatewayCommand.startBeside(
                                            cluster.bootstrap(),
                                            identity,
                                            usual ? KafkaGatewayCommand.PORT : 0)
                                    : null) {
                showAddresses(cluster, console, Optional.ofNullable(gateway));
                new DevClusterSupervisor(cluster, streams.err()).run();
            }
            return ExitCode.OK;
        } catch (IOException e) {
            if (cluster.isStopping()) {
                return ExitCode.OK; // Ctrl-C stops the nodes, which makes the other steps fail
            }
            throw e;
        } finally {
            stop.close();
        }
    }

    private LocalCluster cluster(ClusterLayout layout) throws IOException {
        DevSecurity security = new DevSecurity(directory);
        secure |= Files.exists(security.profiles()); // a secured cluster stays secured
        if (!secure) {
            return new LocalCluster(
                    mainClass, List.of(), directory, layout, sets, Credentials.NONE);
        }
        security.createUnlessPresent(layout.bootstrap());
        return new LocalCluster(
                mainClass,
                List.of(),
                directory,
                layout,
                Stream.concat(security.settings().stream(), sets.stream()).toList(),
                security.administrator());
    }

    private void start(LocalCluster cluster) throws IOException, InterruptedException {
        long started = System.nanoTime();
        streams.err()
                .println(
                        "starting "
                                + Plural.of(cluster.size(), "node")
                                + " with data in "
                                + directory);
        cluster.start();
        cluster.awaitReady();
        double seconds = (System.nanoTime() - started) / 1e9;
        streams.err().println(String.format(Locale.ROOT, "ready after %.1f s", seconds));
    }

    private void requireSense() {
        if (nodes != null && (nodes < 1 || nodes > MOST_NODES)) {
            throw wrong("--nodes is " + nodes + ", but must be from 1 to " + MOST_NODES);
        }
        if (port != null && port < 1) {
            throw wrong("--port is " + port + ", but must be at least 1");
        }
        for (String set : sets) {
            if (set.indexOf('=') < 1) {
                throw wrong("--set is '" + set + "': it must be KEY=VALUE");
            }
        }
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /**
     * Returns the layout that is stored with the data. If there is none, creates and stores one.
     */
    private ClusterLayout layout() throws IOException {
        Files.createDirectories(directory);
        Optional<ClusterLayout> kept = ClusterLayout.load(directory);
        if (kept.isPresent()) {
            requireSame(kept.get());
            return kept.get();
        }
        ClusterLayout made = newLayout();
        made.save(directory);
        return made;
    }

    private ClusterLayout newLayout() {
        try {
            return ClusterLayout.from(
                    port == null ? DEFAULT_PORT : port, nodes == null ? DEFAULT_NODES : nodes);
        } catch (IllegalArgumentException e) {
            throw wrong(e.getMessage());
        }
    }

    private void requireSame(ClusterLayout kept) throws CommandFailedException {
        int keptPort = kept.nodes().get(0).api().port();
        if (nodes != null && nodes != kept.nodes().size()) {
            throw changed("of " + Plural.of(kept.nodes().size(), "node") + ", not " + nodes);
        }
        if (port != null && port != keptPort) {
            throw changed("that starts at port " + keptPort + ", not " + port);
        }
    }

    private CommandFailedException changed(String what) {
        return new CommandFailedException(
                directory
                        + " contains a cluster "
                        + what
                        + ": omit this option, or use another --data");
    }

    private void showAddresses(
            LocalCluster cluster, Console console, Optional<KafkaGateway> gateway)
            throws IOException {
        TextTable table = new TextTable("NODE", "CLIENTS", "HTTP", "PROCESS", "LOG");
        for (int node = 0; node < cluster.size(); node++) {
            table.row(
                    node,
                    cluster.addresses(node).api(),
                    cluster.addresses(node).http(),
                    cluster.pid(node),
                    cluster.logFile(node));
        }
        table.writeTo(streams.out());
        streams.err().println("console on " + console.url());
        gateway.ifPresent(
                running -> streams.err().println("Kafka gateway on " + running.address()));
        if (secure) {
            streams.err()
                    .println(
                            "export TAFFRAIL_CLIENT_CONFIG='"
                                    + new DevSecurity(directory).profiles()
                                    + "'");
        }
        streams.err().println("export TAFFRAIL_BOOTSTRAP=" + cluster.bootstrap());
        streams.err().println("Press Ctrl-C to stop the cluster");
    }
}
