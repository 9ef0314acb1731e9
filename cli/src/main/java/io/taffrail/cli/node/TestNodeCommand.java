// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.broker.node.Node;
import io.taffrail.broker.node.NodeRunner;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.Streams;
import io.taffrail.cli.kafka.GatewayInNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code taffrail test-node}: the node behind the test fixtures of the client packages. */
@Command(
        name = "test-node",
        description = {
            "Run a temporary node for the tests of an application, until stdin is closed.",
            "The node uses free ports of this machine, and ignores the settings in environment"
                    + " variables. When it is ready, it prints one JSON object with the addresses"
                    + " bootstrap and http. It logs only warnings, and deletes its temporary data"
                    + " when it stops."
        })
public final class TestNodeCommand implements Callable<Integer> {
    private static final long READY_SECONDS = 60;

    private final Streams streams;
    private final CompletableFuture<Integer> ending = new CompletableFuture<>();

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Change a setting, such as default.partitions=3. Can be repeated.")
    private List<String> sets = List.of();

    public TestNodeCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        ServerCommand.endWithStdin(streams, ending);
        Path folder = Files.createTempDirectory("taffrail-test-node-");
        try {
            return NodeRunner.runQuietly(
                    settings(folder), GatewayInNode::start, ending, this::announce);
        } finally {
            delete(folder);
        }
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    private List<String> settings(Path folder) {
        Stream<String> defaults =
                Stream.of(
                        "data.dir=" + folder,
                        "api.listen=127.0.0.1:0",
                        "raft.listen=127.0.0.1:0",
                        "http.listen=127.0.0.1:0",
                        "disk.reserve.bytes=0"); // temporary folders are often small
        return Stream.concat(defaults.filter(each -> !isReplaced(each)), sets.stream()).toList();
    }

    private boolean isReplaced(String setting) {
        String key = setting.substring(0, setting.indexOf('=') + 1);
        return sets.stream().anyMatch(each -> each.startsWith(key));
    }

    /** Prints the addresses once the node is ready. */
    private void announce(Node node) {
        long startNanos = System.nanoTime();
        while (!node.notReadyReasons().isEmpty()) {
            if (ending.isDone()) {
                return;
            }
            if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(READY_SECONDS)) {
                fail("not ready after " + READY_SECONDS + " s: " + node.notReadyReasons());
                return;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
        try {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeStringField("bootstrap", node.apiAddress().toString());
                        json.writeStringField("http", node.httpAddress().toString());
                    });
        } catch (IOException e) {
            fail("cannot print the addresses: " + e.getMessage());
        }
    }

    private void fail(String why) {
        streams.err().println("taffrail test-node: " + why);
        ending.complete(NodeRunner.EXIT_FAILED);
    }
}
