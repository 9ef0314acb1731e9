// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.broker.node.NodeRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.kafka.GatewayInNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code taffrail server}: its options. {@link NodeRunner} does the work. */
@Command(
        name = "server",
        description = {
            "Run one node, which is a broker and a controller, until Ctrl-C or SIGTERM.",
            "Without options, the node stores its data in ./data and is reachable only from this"
                    + " machine: on port 9650 for clients, on 9651 for other controllers, and on"
                    + " 9652 for metrics and health over HTTP. --set overrides environment"
                    + " variables (TAFFRAIL_…), and these override the file. Set the heap size and"
                    + " other Java options in TAFFRAIL_JAVA_OPTS."
        })
public final class ServerCommand implements Callable<Integer> {
    /** Hidden option: the node stops when its parent closes the pipe to stdin or ends. */
    static final String STOP_WITH_STDIN = "--stop-with-stdin";

    private final Streams streams;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description = "Read settings from this YAML file. Default: none.")
    private Path config;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Change a setting, such as data.dir=/var/lib/taffrail. Can be repeated.")
    private List<String> sets = List.of();

    @Option(names = STOP_WITH_STDIN, hidden = true)
    private boolean stopWithStdin;

    public ServerCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() {
        CompletableFuture<Integer> ending = new CompletableFuture<>();
        if (stopWithStdin) {
            endWithStdin(streams, ending);
        }
        return NodeRunner.run(
                Optional.ofNullable(config), sets, System.getenv(), GatewayInNode::start, ending);
    }

    /** Starts a thread that stops the node cleanly at the end of stdin. */
    static void endWithStdin(Streams streams, CompletableFuture<Integer> ending) {
        Thread.ofPlatform()
                .daemon()
                .name("stdin")
                .start(() -> completeAtEndOfStdin(streams, ending));
    }

    private static void completeAtEndOfStdin(Streams streams, CompletableFuture<Integer> ending) {
        try {
            streams.in().transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            streams.err()
                    .println("taffrail server: stopping, cannot read stdin: " + e.getMessage());
        }
        ending.complete(NodeRunner.EXIT_OK);
    }
}
