// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.taffrail.node.Command;
import io.taffrail.node.Distribution;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Postgres;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs the example applications from a read-only distribution, and runs them through faults.
 */
@Tag("soak")
@Timeout(900)
class ApplicationsIT {
    private static final List<Application> APPLICATIONS =
            List.of(Application.SERVICE, Application.SINK, Application.WORKER);

    /** Longer than the three attempts after which the released handler call skips a record. */
    private static final int OUTAGE_SECONDS = 5;

    /** The other tests have compiled Go's libraries with the race detector. */
    private static final String ENVIRONMENT =
            "export PATH=$PWD/.venv/bin:$PATH GOFLAGS=-race PIP_NO_COMPILE=0 npm_config_audit=false npm_config_prefer_offline=true\n";

    @TempDir private static Path folder;

    private final List<Process> processes = new ArrayList<>();
    private final List<Integer> ports = List.of(FreePorts.next().port(), FreePorts.next().port());
    private final Customers customers = new Customers(ports);
    private NodeProcess node;
    private Postgres database;
    private ManagedChannel channel;
    private final Judge judge = new Judge(() -> channel);

    @BeforeAll
    @Timeout(900)
    static void installAsTheReadmesSay() throws IOException {
        Path home = Distribution.unpack(Files.createDirectory(folder.resolve("opt")));
        Command.of("cp", "-R", home.resolve("clients/examples") + "/.", folder).run().requireDone();
        Command.of("python3", "-m", "venv", folder.resolve("service/.venv")).runToInstall();
        Command.of("chmod", "-R", "a-w", home).run().requireDone();
        Path before = Files.createFile(folder.resolve("before"));
        try {
            for (Application each : APPLICATIONS) {
                String install = each.toolchain().readme().blocks().get(0).code();
                Toolchain.shell(folder.resolve(each.folder()), ENVIRONMENT + install + each.build())
                        .with("TAFFRAIL", home.toString())
                        .runToInstall();
            }
            assertThat(Command.of("find", home, "-newer", before).run().requireDone())
                    .as("changes in the distribution, which root can make despite its permissions")
                    .isEmpty();
        } finally {
            Command.of("chmod", "-R", "u+w", home).run().requireDone();
        }
    }

    @AfterEach
    void stop() throws IOException {
        customers.close();
        kill(processes);
        if (channel != null) {
            channel.shutdownNow();
            node.close();
        }
        if (database != null) {
            database.close();
        }
    }

    @Test
    void theyLoseAndSkipNoOrder(@TempDir Path databaseFolder) throws Exception {
        startServers(databaseFolder);
        List<Process> first = startInstances(0);
        customers.start();
        awaitProgress("the start");

        List<Process> second = startInstances(1);
        awaitTwoMembers();
        awaitProgress("a second member");

        terminate(first);
        awaitProgress("SIGTERM");

        first = startInstances(0);
        awaitTwoMembers();
        database.crash();
        TimeUnit.SECONDS.sleep(OUTAGE_SECONDS);
        database.launch();
        awaitProgress("an outage of the database");

        assertThat(second).allMatch(Process::isAlive);
        kill(second);
        awaitProgress("kill -9");

        node.kill();
        database.crash();
        second = startInstances(1);
        TimeUnit.SECONDS.sleep(OUTAGE_SECONDS);
        node.start();
        database.launch();
        awaitTwoMembers();
        awaitProgress("an outage of the broker and the database");

        customers.close();
        terminate(first);
        Deadline.require("all tables have all records", () -> allTablesHave(loggedIds()));
        terminate(second);
        compareTablesWithTheLog();
    }

    private void startServers(Path databaseFolder) throws Exception {
        database = Postgres.start(databaseFolder);
        database.execute(Files.readString(folder.resolve("schema.sql")));
        node =
                NodeProcess.start(
                        Files.createDirectory(folder.resolve("node")),
                        "api.listen=" + FreePorts.next(),
                        "http.listen=" + FreePorts.next());
        channel =
                Grpc.newChannelBuilder(node.api().toString(), InsecureChannelCredentials.create())
                        .build();
        judge.create("orders", 4);
    }

    /** Starts one more instance of each application. */
    private List<Process> startInstances(int number) throws IOException {
        int before = processes.size();
        for (Application each : APPLICATIONS) {
            ProcessBuilder program =
                    new ProcessBuilder("bash", "-c", ENVIRONMENT + "exec " + each.start())
                            .directory(folder.resolve(each.folder()).toFile())
                            .redirectErrorStream(true)
                            .redirectOutput(
                                    folder.resolve(each.folder() + "-" + before + ".log").toFile());
            program.environment()
                    .putAll(
                            Map.of(
                                    "TAFFRAIL_BOOTSTRAP", node.api().toString(),
                                    "DATABASE_URL",
                                            "postgresql://postgres@"
                                                    + database.address()
                                                    + "/postgres",
                                    "PORT", ports.get(number).toString()));
            processes.add(program.start());
        }
        return List.copyOf(processes.subList(before, processes.size()));
    }

    private static void terminate(List<Process> instances) throws Exception {
        assertThat(instances).allMatch(Process::isAlive);
        instances.forEach(Process::destroy);
        Deadline.await("SIGTERM ends them", () -> instances.stream().noneMatch(Process::isAlive));
        // After its shutdown, uvicorn raises the signal again.
        assertThat(instances).map(Process::exitValue).containsExactly(128 + 15, 0, 0);
    }

    private static void kill(List<Process> instances) {
        instances.forEach(each -> each.destroyForcibly().onExit().join());
    }

    private void awaitTwoMembers() throws Exception {
        for (Application each : APPLICATIONS) {
            judge.awaitStable(each.group(), 2);
        }
    }

    /** Waits for further orders, and until they and all earlier ones are in each table. */
    private void awaitProgress(String event) throws Exception {
        int wanted = customers.acknowledged().size() + 50;
        Deadline.require(
                "new orders after " + event, () -> customers.acknowledged().size() >= wanted);
        List<Long> ids = List.copyOf(customers.acknowledged());
        Deadline.require("all orders are in the tables after " + event, () -> allTablesHave(ids));
    }

    private boolean allTablesHave(List<Long> ids) throws IOException {
        for (Application each : APPLICATIONS) {
            if (!Set.copyOf(ids("FROM " + each.table())).containsAll(ids)) {
                return false;
            }
        }
        return true;
    }

    private List<Long> ids(String from) throws IOException {
        return database.query("SELECT id " + from).stream().map(Long::valueOf).toList();
    }

    /** Returns the ids of all orders in the topic, partition by partition. */
    private List<Long> loggedIds() throws Exception {
        return judge.all("orders").stream()
                .map(record -> new String(Json.bytes(record.get("value")), UTF_8))
                .map(order -> Json.parse(order).get("id").asLong())
                .toList();
    }

    private void compareTablesWithTheLog() throws Exception {
        List<Long> logged = loggedIds();
        assertThat(logged).doesNotHaveDuplicates().containsAll(customers.acknowledged());
        assertThat(ids("FROM invoices ORDER BY id")).isEqualTo(logged.stream().sorted().toList());
        assertThat(ids("FROM orders ORDER BY partition_id, record_offset"))
                .as("the sink stores each record once")
                .isEqualTo(logged);
        assertThat(ids("FROM shipments ORDER BY seq").stream().collect(groupingBy(Customers::of)))
                .as("the worker keeps the order of each customer")
                .isEqualTo(logged.stream().collect(groupingBy(Customers::of)));
        System.out.printf(
                "%d orders acknowledged, %d stored%n",
                customers.acknowledged().size(), logged.size());
    }
}
