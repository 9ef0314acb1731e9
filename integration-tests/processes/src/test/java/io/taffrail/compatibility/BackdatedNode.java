// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import io.taffrail.broker.node.Node;
import io.taffrail.broker.node.NodeEnvironment;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.model.Clock;
import io.taffrail.node.NodeProcess;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Process of a node of this build whose clock starts at a given time. Recorded data needs it,
 * because groups, writers and producers expire at ages that no setting changes.
 */
public final class BackdatedNode {
    private BackdatedNode() {}

    private record ShiftedClock(long shiftMs) implements Clock {
        @Override
        public long wallMs() {
            return SYSTEM.wallMs() + shiftMs;
        }

        @Override
        public long nanoTime() {
            return SYSTEM.nanoTime();
        }
    }

    /** Returns a command for {@link NodeProcess#use}. */
    static List<String> program(Instant start) {
        List<String> program = new ArrayList<>(NodeProcess.presentProgram());
        program.addAll(List.of(BackdatedNode.class.getName(), start.toString()));
        return program;
    }

    /** Runs a node until it is killed. Takes the time, and then the command line of a server. */
    public static void main(String[] arguments) throws Exception {
        Clock clock =
                new ShiftedClock(
                        Instant.parse(arguments[0]).toEpochMilli() - Clock.SYSTEM.wallMs());
        List<String> sets = Stream.of(arguments).filter(word -> word.contains("=")).toList();
        NodeEnvironment local = NodeEnvironment.LOCAL;
        CompletableFuture<String> failure = new CompletableFuture<>();
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
            thrown.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        Node node =
                Node.start(
                        NodeConfig.load(Optional.empty(), Map.of(), sets),
                        new NodeEnvironment(
                                local.files(), local.machine(), clock, local.connections()),
                        failure::complete);
        System.out.println(
                "the node serves its API on %s, metrics and health on %s"
                        .formatted(node.apiAddress(), node.httpAddress()));
        throw new IllegalStateException("the node cannot continue: " + failure.join());
    }
}
