// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.security;

import com.google.common.base.Preconditions;
import com.google.common.io.MoreFiles;
import com.google.common.math.Quantiles;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.client.Credentials;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.model.HostPort;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.access.Quota;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.security.Abuse;
import io.taffrail.node.security.SecuredNode;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Command that measures one node which serves both TLS and plaintext, in turn. Its arguments select
 * "costs" and floods, and leave out the rest. Needs Linux.
 */
public final class SecurityBenchmark {
    private static final int RECORDS = 400_000; // of 1000 bytes
    private static final int WARM_UP_ROUNDS = 4;
    private static final int ROUNDS = 7;
    private static final HostPort KAFKA = FreePorts.next();
    private static final Duration WINDOW = Duration.ofSeconds(10);

    private final SecuredNode node;
    private final Path folder;
    private final Credentials user;
    private final Credentials password;
    private final Map<String, List<Double>> figures = new TreeMap<>();

    private SecurityBenchmark(SecuredNode node, Path folder, Credentials user) throws IOException {
        this.node = node;
        this.password = node.user("user");
        this.folder = folder;
        this.user = user;
    }

    public static void main(String[] args) throws Exception {
        Path folder = Files.createTempDirectory("security");
        try (SecuredNode node =
                SecuredNode.start(
                        folder,
                        List.of("-Xmx512m", "-XX:+ExitOnOutOfMemoryError"),
                        "security.mode=prefer",
                        "kafka.listen=" + KAFKA)) {
            node.allow("cert:user admin topic:bench*", "token:user admin topic:bench*");
            SecurityBenchmark benchmark =
                    new SecurityBenchmark(node, folder, node.authority().issueClient("user"));
            if (args.length == 0 || args[0].equals("costs")) {
                benchmark.costs();
            }
            benchmark.floods(
                    args.length == 0
                            ? List.of(Flood.values())
                            : Stream.of(args)
                                    .filter(word -> !word.equals("costs"))
                                    .map(Flood::valueOf)
                                    .toList());
        } finally {
            MoreFiles.deleteRecursively(folder);
        }
    }

    private void costs() throws Exception {
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            if (round == 0) {
                figures.clear();
            }
            transfer("plaintext", Credentials.NONE);
            for (boolean hasPassword : List.of(round % 2 == 0, round % 2 != 0)) {
                transfer(
                        hasPassword ? "TLS with a password" : "TLS", hasPassword ? password : user);
            }
            permissionCheck();
        }
        figures.forEach((name, values) ->
                System.out.printf("%-70s %8.2f%n", name, Quantiles.median().compute(values)));
    }

    private void add(String name, double value) {
        figures.computeIfAbsent(name, none -> new ArrayList<>()).add(value);
    }

    private void transfer(String how, Credentials credentials) throws Exception {
        node.createTopics("bench");
        ManagedChannel channel = node.channel(credentials);
        measure("produce, 60 KB batches, " + how, () -> produce(credentials));
        measure("fetch, 64 KB responses, " + how, () -> fetch(channel, 64 << 10));
        measure("fetch, 1 MB responses, " + how, () -> fetch(channel, 1 << 20));
        node.admin().deleteTopic("bench").join();
        channel.shutdownNow();
        for (int i = 0; i < 15; i++) {
            ManagedChannel fresh =
                    node.channel(credentials); // with its own context, so no session is resumed
            long began = System.nanoTime();
            var _ =
                    HealthGrpc.newBlockingStub(fresh)
                            .check(HealthCheckRequest.getDefaultInstance());
            add("connection and first call, " + how + ": ms", (System.nanoTime() - began) / 1e6);
            fresh.shutdownNow();
        }
    }

    private void measure(String name, Callable<?> work) throws Exception {
        long cpu = cpuNanos();
        long began = System.nanoTime();
        work.call();
        add(name + ": MB/s", RECORDS * 1e6 / (System.nanoTime() - began));
        add(name + ": broker CPU-s/GB", (cpuNanos() - cpu) / (RECORDS * 1e3));
    }

    private long cpuNanos() {
        return ProcessHandle.of(node.process().pid())
                .orElseThrow()
                .info()
                .totalCpuDuration()
                .orElseThrow()
                .toNanos();
    }

    private RecordMetadata produce(Credentials credentials) {
        try (TaffrailClient client = node.client(credentials)) {
            Producer producer =
                    client.newProducer(ProducerSettings.defaults().withBatchBytes(60_000));
            ProducerRecord record = ProducerRecord.of("bench", new byte[1000]);
            for (int i = 1; i < RECORDS; i++) {
                var _ = producer.send(record);
            }
            return producer.send(record).join();
        }
    }

    private static long fetch(ManagedChannel channel, int responseBytes) throws Exception {
        var call = LogServiceGrpc.newBlockingV2Stub(channel).fetch();
        call.write(
                FetchRequest.newBuilder()
                        .setOpen(
                                FetchOpen.newBuilder()
                                        .setTopic("bench")
                                        .setMaxResponseBytes(responseBytes)
                                        .setEndOffset(RECORDS)
                                        .setStart(
                                                StartPosition.newBuilder()
                                                        .setAnchor(Anchor.ANCHOR_EARLIEST)))
                        .build());
        long offset = 0;
        while (offset < RECORDS) {
            offset = call.read().getNext().getOffset();
        }
        return offset;
    }

    /**
     * Measures the decision for a principal whose tenth rule matches. Rules of other principals
     * cost nothing.
     */
    private void permissionCheck() {
        PrincipalRights rights =
                AccessPolicy.EMPTY
                        .apply(
                                AccessChange.add(
                                        IntStream.range(0, 10)
                                                .mapToObj(i ->
                                                        AccessRule.parse(
                                                                "*",
                                                                "read",
                                                                "topic:team-" + i + "*"))
                                                .toArray(AccessRule[]::new)))
                        .rightsOf("cert:a");
        String[] topics =
                IntStream.range(0, 1024).mapToObj(i -> "team-9-" + i).toArray(String[]::new);
        long began = System.nanoTime();
        long allowed =
                IntStream.range(0, 1_000_000)
                        .filter(i ->
                                rights.allows(
                                        Permission.onTopic(
                                                Operation.READ, topics[i % topics.length])))
                        .count();
        add("permission check: ns", (double) (System.nanoTime() - began) / allowed);
    }

    private void floods(List<Flood> floods) throws Exception {
        Abuse.prepare(node);
        node.admin()
                .alterAccess(
                        AccessChange.set(
                                new Quota(
                                        NamePattern.parse("cert:rude"), 1_000_000, 1_000_000, 100)))
                .join();
        node.admin().createTopic(NewTopic.named("bench-tail")).join();
        Producer producer =
                node.client(password)
                        .newProducer(ProducerSettings.defaults().withLinger(Duration.ZERO));
        p99(producer, WINDOW.multipliedBy(3));
        for (Flood flood : floods) {
            // Only on idle cores, because a real flood comes from another machine.
            List<String> command = new ArrayList<>(List.of("chrt", "--idle", "0"));
            command.addAll(NodeProcess.presentProgram());
            command.addAll(
                    List.of(
                            Flood.class.getName(),
                            flood.name(),
                            ""
                                    + (flood == Flood.KAFKA_PASSWORDS
                                                    ? KAFKA
                                                    : node.process().api())
                                            .port(),
                            folder.toString()));
            Process flooding =
                    new ProcessBuilder(command)
                            .redirectError(ProcessBuilder.Redirect.INHERIT)
                            .start();
            try {
                // The start of its JVM is no part of the flood.
                Preconditions.checkState(
                        flooding.getInputStream().read() >= 0, "the flood has not started");
                double quiet = p99(producer, WINDOW);
                flooding.outputWriter().append('\n').flush();
                double onset = p99(producer, WINDOW);
                double lasting = p99(producer, WINDOW.multipliedBy(2));
                Preconditions.checkState(flooding.isAlive(), "the flood has ended early");
                System.out.printf(
                        "%-18s p99 in ms: before %.1f, first 10 s %.1f, next 20 s %.1f%n",
                        flood, quiet, onset, lasting);
            } finally {
                flooding.destroyForcibly().waitFor();
            }
            TimeUnit.SECONDS.sleep(WINDOW.toSeconds()); // the node still reads what was sent
        }
    }

    /**
     * Sends a record every millisecond. Returns the p99 of the acknowledgements, from when each was
     * due.
     */
    private static double p99(Producer producer, Duration time) {
        List<CompletableFuture<Double>> latencies = new ArrayList<>();
        long began = System.nanoTime();
        for (long i = 0; i < time.toMillis(); i++) {
            long due = began + i * 1_000_000;
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            latencies.add(
                    producer.send(ProducerRecord.of("bench-tail", new byte[1000]))
                            .thenApply(stored -> (System.nanoTime() - due) / 1e6));
        }
        return Quantiles.percentiles()
                .index(99)
                .compute(latencies.stream().map(CompletableFuture::join).toList());
    }
}
