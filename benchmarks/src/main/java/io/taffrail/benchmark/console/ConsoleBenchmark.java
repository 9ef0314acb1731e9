// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.console;

import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.GroupReset;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Command that measures the console of three nodes: how soon it shows a killed node, and its lists
 * for a large cluster.
 */
public final class ConsoleBenchmark {
    private static final int TOPICS =
            1_000; // and as many groups, each of which lags in all partitions of its topic
    private static final int PARTITIONS = 10;
    private static final int ROUNDS = 7;
    private static final Pattern DOWN = Pattern.compile(">(no answer|fenced)<");

    private final HttpClient http = HttpClient.newHttpClient();
    private final ClusterProcesses cluster;
    private final HostPort console;
    private final TaffrailClient client;

    private ConsoleBenchmark(ClusterProcesses cluster, HostPort console, TaffrailClient client) {
        this.cluster = cluster;
        this.console = console;
        this.client = client;
    }

    public static void main(String[] args) throws Exception {
        Path folder = Files.createTempDirectory("console");
        try (ClusterProcesses cluster =
                        ClusterProcesses.start(
                                folder.resolve("cluster"),
                                ClusterOptions.combined(3).withJvmOptions("-Xmx2g"));
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
                RunningConsole console = RunningConsole.start(cluster.node(0).api())) {
            ConsoleBenchmark benchmark = new ConsoleBenchmark(cluster, console.address(), client);
            benchmark.kills();
            benchmark.fill();
            benchmark.lists();
        } finally {
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    /**
     * Asks once a second, as the page does, and kills right after an answer, which is the worst
     * moment.
     */
    private void kills() throws Exception {
        client.admin()
                .createTopic(NewTopic.named("replicated").withPartitionCount(PARTITIONS))
                .join();
        for (ClusterNode node : cluster.nodes()) {
            await("/", ConsoleBenchmark::isWell);
            boolean active = client.admin().describeQuorum().join().leaderId() == node.id();
            node.kill();
            long killedNanos = System.nanoTime();
            long seconds = 0;
            do {
                TimeUnit.NANOSECONDS.sleep(
                        killedNanos + TimeUnit.SECONDS.toNanos(++seconds) - System.nanoTime());
            } while (!DOWN.matcher(get("/").body()).find());
            System.out.printf(
                    "killed node %d%s shows after %d ms%n",
                    node.id(), active ? ", the active controller," : "", millisSince(killedNanos));
            node.start();
        }
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(URI.create("http://" + console + path)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private void await(String path, Predicate<String> shown)
            throws IOException, InterruptedException {
        for (int seconds = 0; !shown.test(get(path).body()); seconds++) {
            if (seconds == 120) {
                throw new IOException(
                        path + " does not show what is expected: " + get(path).body());
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }

    private static boolean isWell(String page) {
        return page.contains(">Healthy<") && !DOWN.matcher(page).find();
    }

    private void fill() {
        for (List<Integer> some :
                Lists.partition(IntStream.range(0, TOPICS).boxed().toList(), 20)) {
            some.stream()
                    .map(i ->
                            client.admin()
                                    .createTopic(
                                            NewTopic.named("topic-" + i)
                                                    .withPartitionCount(PARTITIONS)
                                                    .withReplicationFactor(1)))
                    .toList()
                    .forEach(CompletableFuture::join);
            try (TaffrailClient writer = TaffrailClient.connect(cluster.bootstrap());
                    Producer producer = writer.newProducer()) {
                for (int i = 0; i < some.size() * PARTITIONS; i++) {
                    var _ =
                            producer.send(
                                    ProducerRecord.of("topic-" + some.get(i / PARTITIONS), "record")
                                            .withPartition(i % PARTITIONS));
                }
            }
            some.stream()
                    .map(i ->
                            client.admin()
                                    .resetGroup(
                                            GroupReset.to("group-" + i, StartFrom.earliest())
                                                    .withTopic("topic-" + i, List.of())))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private void lists() throws Exception {
        await("/groups", page -> page.contains("of 1,000"));
        System.out.printf("%-34s %10s %10s%n", "ms", "median", "longest");
        for (String path :
                List.of(
                        "/",
                        "/topics?sort=size",
                        "/groups?sort=lag",
                        "/topic?topic=topic-7",
                        "/topic/groups?topic=topic-7",
                        "/group?group=group-7")) {
            measure(path, () -> get(path).statusCode() == 200);
        }
        measure(
                "ListTopics with statistics",
                () ->
                        client.admin().listTopicStatistics("topic-", false).join().stream()
                                .allMatch(each -> each.reportedPartitionCount() == PARTITIONS));
        measure(
                "ListGroups with lag",
                () ->
                        client.admin().listGroupLags("", "").join().stream()
                                .allMatch(each -> each.lagRecords() == PARTITIONS));
    }

    /**
     * Pauses before each round, so that the console's figures are too old, and it asks the cluster
     * again.
     */
    private static void measure(String what, Callable<Boolean> complete) throws Exception {
        long[] times = new long[ROUNDS];
        int incomplete = 0;
        for (int round = 0; round < ROUNDS; round++) {
            TimeUnit.MILLISECONDS.sleep(2_100);
            long beginNanos = System.nanoTime();
            incomplete += complete.call() ? 0 : 1;
            times[round] = millisSince(beginNanos);
        }
        Arrays.sort(times);
        System.out.printf(
                "%-34s %10d %10d%s%n",
                what,
                times[ROUNDS / 2],
                times[ROUNDS - 1],
                incomplete == 0 ? "" : "  incomplete: " + incomplete);
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }
}
