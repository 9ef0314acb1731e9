// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.Operator;
import io.taffrail.model.HostPort;
import io.taffrail.node.Taffrail;
import io.taffrail.node.Taffrail.Running;
import io.taffrail.node.commands.SampleFile;
import io.taffrail.testsupport.EnvironmentFailure;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code taffrail dev-cluster} twice on the same data, with real nodes. */
@Tag("soak")
class DevClusterIT {
    private static final Duration READY_WITHIN = Duration.ofMinutes(4);
    private static final Duration STOPPED_WITHIN = Duration.ofSeconds(90);
    private static final int NODES = 2;
    private static final long BYTES = 2_000_000;

    @TempDir private Path folder;

    private final int port = FreePorts.firstOf(10 * NODES).port();
    private final HostPort firstNode = new HostPort("127.0.0.1", port);
    private final Operator operator = new Operator(firstNode.toString());

    @Test
    void continuesWithItsData() throws Exception {
        Path file = folder.resolve("lines.txt");
        SampleFile.write(file, BYTES, 7);
        try (Running cluster = start("--nodes", Integer.toString(NODES), "--kafka")) {
            operator.done("topic", "create", "orders", "--replication-factor", NODES);
            operator.done("produce", "orders", file);
            assertStored(file);
            assertThat(topicsAtGateway(cluster)).containsExactly("orders");
            stop(cluster);
        }
        try (Running again = start()) {
            assertStored(file);
            stop(again);
        }
    }

    @Test
    void aSecuredClusterKeepsItsRulesAndStaysSecured() throws Exception {
        try (Running cluster = start("--nodes", Integer.toString(NODES), "--secure")) {
            assertThat(as("app", "topic", "create", "orders").err())
                    .contains("cert:app lacks the permission create topic:orders");
            as("admin", "acl", "add", "cert:app", "create", "topic:orders").requireDone();
            stop(cluster);
        }
        try (Running again = start()) {
            assertThat(operator.run("topic", "list").err()).contains("this node serves only TLS");
            as("app", "topic", "create", "orders").requireDone();
            stop(again);
        }
    }

    private static Set<String> topicsAtGateway(Running cluster) throws Exception {
        Matcher address =
                Pattern.compile("Kafka gateway on (\\S+)").matcher(Files.readString(cluster.err()));
        assertThat(address.find()).as("it prints the gateway's address").isTrue();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address.group(1)))) {
            return admin.listTopics().names().get();
        }
    }

    private Operator.Command as(String name, Object... arguments) {
        Path tls = folder.resolve("data/tls");
        return operator.run(
                Operator.arguments(
                        List.of(arguments),
                        "--tls-ca",
                        tls.resolve("ca.pem"),
                        "--tls-cert",
                        tls.resolve(name + ".pem"),
                        "--tls-key",
                        tls.resolve(name + ".key")));
    }

    private void assertStored(Path file) throws IOException {
        byte[] consumed = operator.done("consume", "orders", "--until-end").bytes();
        byte[] produced = Files.readAllBytes(file);
        assertThat(Arrays.mismatch(consumed, produced))
                .as("the first byte that differs")
                .isIn(-1, produced.length); // the end of the last line, which the file lacks
    }

    private Running start(String... more) throws Exception {
        List<String> command = new ArrayList<>(List.of("dev-cluster", "--data"));
        command.add(folder.resolve("data").toString());
        command.addAll(List.of(more));
        if (more.length > 0) {
            command.addAll(List.of("--port", Integer.toString(port)));
        }
        Running cluster = new Taffrail(folder, firstNode).start(command.toArray(String[]::new));
        try {
            Deadline.await("the cluster is ready", READY_WITHIN, () -> isReady(cluster));
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private static boolean isReady(Running cluster) throws IOException {
        String said = Files.readString(cluster.err());
        if (!cluster.process().isAlive()) {
            throw EnvironmentFailure.ofFailedProgram("it has ended", said);
        }
        return said.contains("Press Ctrl-C to stop");
    }

    /** Stops the cluster with SIGTERM, as a service manager does. */
    private static void stop(Running cluster) throws Exception {
        List<ProcessHandle> nodes = cluster.process().children().toList();
        assertThat(nodes).hasSize(NODES);
        cluster.process().destroy();
        assertThat(cluster.process().waitFor(STOPPED_WITHIN.toSeconds(), TimeUnit.SECONDS))
                .as("it stops")
                .isTrue();
        assertThat(nodes).as("nodes that are left").noneMatch(ProcessHandle::isAlive);
    }
}
