// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static io.taffrail.gateway.Requests.EARLIEST;
import static io.taffrail.gateway.Requests.createTopics;
import static io.taffrail.gateway.Requests.done;
import static io.taffrail.gateway.Requests.offset;
import static io.taffrail.gateway.Requests.readAll;
import static io.taffrail.gateway.Requests.topic;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.model.HostPort;
import io.taffrail.node.Command;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Five clients with their defaults, through a rolling restart with compaction and retention. Each
 * program sends the lines {@code KEY VALUE} of its input to its topic, and prints {@code sent
 * VALUE} or {@code failed VALUE}. It reads that topic from the start in a group, and prints {@code
 * read PARTITION OFFSET KEY VALUE}.
 */
@Tag("soak")
@Timeout(900)
class KafkaRestartIT {
    private static final List<String> CLIENTS =
            List.of("sarama", "kafka-go", "kafkajs", "kafka-python", "streams");
    private static final int FIRST_RECORDS = 200;
    private static final int PAUSE_MS = 100;

    /**
     * Records of two intervals of automatic commits, which a member that joins again may repeat.
     */
    private static final int UNCOMMITTED = 10_000 / PAUSE_MS;

    @TempDir private Path folder;
    private final List<Process> programs = new ArrayList<>();
    private final AtomicInteger count = new AtomicInteger(FIRST_RECORDS);
    private final ScheduledExecutorService feeder = Executors.newSingleThreadScheduledExecutor();

    @AfterEach
    void stop() {
        feeder.shutdownNow();
        programs.forEach(program -> program.destroyForcibly().onExit().join());
    }

    /** Returns a key that compaction keeps for even values, and removes for odd ones. */
    private static String key(int value) {
        return value % 2 == 0 ? "once-" + value : "often-" + value % 10;
    }

    private void install() throws IOException {
        Command.of(
                        "cp",
                        "-R",
                        OtherClientsIT.SCRIPTS.resolve("restart") + "/.",
                        "../../benchmarks/clients/package.json",
                        folder)
                .run()
                .requireDone();
        Command.of("go", "build", "-mod=mod", "-o", "go-clients", ".").in(folder).runToInstall();
        Command.of("npm", "install", "--no-audit", "--no-fund").in(folder).runToInstall();
        Command.of(
                        "python3",
                        "-m",
                        "pip",
                        "install",
                        "--quiet",
                        "--target",
                        folder,
                        "kafka-python==2.2.15")
                .runToInstall();
        KafkaJars.fetch(folder.resolve("jars"), "kafka-streams");
    }

    private void start(String client, String bootstrap) throws IOException {
        List<String> command =
                new ArrayList<>(
                        switch (client) {
                            case "kafkajs" -> List.of("node", "main.mjs");
                            case "kafka-python" -> List.of("python3", "main.py");
                            case "streams" ->
                                    List.of(
                                            Path.of(System.getProperty("java.home"), "bin", "java")
                                                    .toString(),
                                            "-XX:TieredStopAtLevel=1",
                                            "-Djava.io.tmpdir=" + folder,
                                            "-cp",
                                            "jars/*",
                                            "Main.java");
                            default -> List.of("./go-clients");
                        });
        command.addAll(List.of(bootstrap, client));
        programs.add(
                new ProcessBuilder(command)
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve(client + ".txt").toFile())
                        .start());
    }

    private void feed() {
        int value = count.getAndIncrement();
        for (Process program : programs) {
            new PrintStream(program.getOutputStream(), true, UTF_8)
                    .println(key(value) + " " + value);
        }
    }

    private List<String[]> lines(String client, String kind) throws IOException {
        String text = Files.readString(folder.resolve(client + ".txt"));
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .map(line -> line.split(" ", -1))
                .filter(words -> words[0].equals(kind))
                .toList();
    }

    /** Returns the values below a limit that the client has neither read nor reported as failed. */
    private List<Integer> missing(String client, int limit) throws IOException {
        Set<String> known = new HashSet<>();
        lines(client, "read").forEach(words -> known.add(words[4]));
        lines(client, "failed").forEach(words -> known.add(words[1]));
        return IntStream.range(0, limit)
                .filter(value -> value % 2 == 0 && !known.contains("" + value))
                .boxed()
                .toList();
    }

    private void awaitRecords(int limit) throws Exception {
        for (String client : CLIENTS) {
            boolean _ = Deadline.isMet(() -> missing(client, limit).isEmpty());
            assertThat(missing(client, limit))
                    .as(
                            "missing in %s: %s",
                            client,
                            Files.readString(folder.resolve(client + ".txt"))
                                    .replaceAll("(?m)^(read|sent) .*\n", ""))
                    .isEmpty();
        }
    }

    private static void fillAndCompact(KafkaClients kafka, HostPort address) throws Exception {
        try (Wire wire = new Wire(address);
                KafkaProducer<String, String> producer = kafka.producer("batch.size", 200)) {
            for (String topic : CLIENTS) {
                done(
                        wire.call(
                                ApiKeys.CREATE_TOPICS,
                                7,
                                createTopics(
                                        topic(
                                                topic,
                                                3,
                                                3,
                                                "cleanup.policy=compact,delete",
                                                "segment.ms=2000",
                                                "retention.ms=60000"))));
                for (int value = 0; value < FIRST_RECORDS; value++) {
                    var _ = producer.send(new ProducerRecord<>(topic, 0, key(value), "" + value));
                }
            }
            producer.flush();
            for (String topic : CLIENTS) {
                Deadline.await(
                        "the log is compacted",
                        () -> readAll(wire, 12, topic, 0, 1 << 20).size() < FIRST_RECORDS);
            }
        }
    }

    @Test
    void noClientLosesInventsOrRewinds() throws Exception {
        install();
        List<HostPort> addresses = Stream.generate(FreePorts::next).limit(3).toList();
        Iterator<HostPort> free = addresses.iterator();
        String bootstrap =
                addresses.stream().map(HostPort::toString).collect(Collectors.joining(","));
        ClusterOptions options =
                ClusterOptions.combined(3)
                        .with(
                                "retention.interval.ms=1000",
                                "compaction.interval.ms=1000",
                                "checkpoint.interval.ms=3000");
        try (ClusterProcesses cluster =
                ClusterProcesses.start(
                        folder, options, node -> node.set("kafka.listen=" + free.next()))) {
            fillAndCompact(
                    new KafkaClients(Map.of("bootstrap.servers", bootstrap)), addresses.get(0));
            for (String client : CLIENTS) {
                start(client, bootstrap);
            }
            awaitRecords(FIRST_RECORDS);
            Future<?> feeding =
                    feeder.scheduleWithFixedDelay(this::feed, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
            for (ClusterNode node : cluster.nodes()) {
                awaitRecords(count.get() + 30);
                assertThat(node.terminate()).isZero();
                assertThat(node.process().log())
                        .doesNotContain("ERROR", "its members will", "may be lost");
                node.start();
            }
            try (Wire wire = new Wire(addresses.get(0))) {
                Deadline.await(
                        "retention has deleted records",
                        () -> offset(wire, "streams", 0, EARLIEST) > 0);
            }
            awaitRecords(count.get() + 30);
            feeding.cancel(false);
            for (String client : CLIENTS) {
                check(client);
            }
        }
    }

    private void check(String client) throws IOException {
        Map<Integer, String> places = new HashMap<>();
        Map<String, Integer> newest = new HashMap<>();
        List<String[]> read = lines(client, "read");
        for (String[] words : read) {
            int value = Integer.parseInt(words[4]);
            String place = words[1] + "/" + words[2];
            assertThat(words[3]).as("key at %s of %s", place, client).isEqualTo(key(value));
            assertThat(places.computeIfAbsent(value, first -> place))
                    .as("place of %d in %s", value, client)
                    .isEqualTo(place);
            assertThat(newest.merge(words[1], value, Math::max) - value)
                    .as("step back of %s at %s", client, place)
                    .isLessThan(UNCOMMITTED);
        }
        System.out.printf(
                "%s: %d records read, %d again, %d failed%n",
                client, places.size(), read.size() - places.size(), lines(client, "failed").size());
        assertThat(lines(client, "failed")).as("failed records of %s", client).isEmpty();
    }
}
