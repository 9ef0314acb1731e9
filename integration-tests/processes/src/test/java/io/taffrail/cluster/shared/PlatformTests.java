// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Links;
import io.taffrail.cluster.Operator;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what the Helm chart and clients outside of Kubernetes rely on. */
interface PlatformTests {
    FaultyCluster cluster();

    /** Returns a folder for temporary files. */
    Path folder();

    private ClusterNode node(int id) {
        return cluster().processes().node(id);
    }

    private Links links() {
        return cluster().processes().links();
    }

    private Operator.Command run(String command, Object... more) {
        return new Operator(node(0).api().toString())
                .run(Operator.arguments(List.of(command.split(" ", -1)), more));
    }

    private Operator.Command apply(String text, Object... options) throws IOException {
        Path file = Files.writeString(folder().resolve("wanted.yaml"), text);
        return run("apply", Operator.arguments(List.of(file), options));
    }

    @Test
    @Timeout(180)
    @Order(FaultTests.LATE)
    default void theActiveControllerHandsOverBeforeItsBrokerDoes() throws Exception {
        run("cluster transfer-controller 1").requireDone();
        Deadline.await(
                "node 1 is active",
                () -> node(1).process().metric("taffrail_controller_active") == 1);
        int logged = node(1).process().log().length();

        assertThat(node(1).terminate()).isZero();

        assertThat(node(1).process().log().substring(logged))
                .containsSubsequence("transferring leadership to", "stopping: handing over");
    }

    @Test
    @Timeout(180)
    default void applyMakesTheDifferenceOnceAndDeletesNothing() throws Exception {
        run("topic create old --partitions 1 --replication-factor 1 --config segment.ms=5h")
                .requireDone();
        run("acl add cert:earlier read topic:old").requireDone();
        String file =
                """
                topics:
                  new: {partitions: 2, config: {retention.ms: 1d}}
                  old: {partitions: 2, replicationFactor: 3, config: {min.insync.replicas: 2}}
                rules:
                  - {principal: "token:shop", operation: write, resource: "topic:new"}
                quotas:
                  token:shop: {bytesIn: 10MB}
                """;
        String changes =
                """
                create topic new: partitions 2, retention.ms 86400000 (1 day)
                change topic old: replicas 1 -> 3
                change topic old: min.insync.replicas default -> 2
                change topic old: partitions 1 -> 2
                create rule token:shop write topic:new
                create quota token:shop: bytesIn 10000000, bytesOut 0, requests 0
                """;

        assertThat(apply(file, "--dry-run").requireDone().out()).isEqualTo(changes);
        assertThat(apply(file).requireDone().out()).isEqualTo(changes);
        assertThat(apply(file).requireDone().out()).isEmpty();

        assertThat(run("topic describe old").out())
                .contains("partitions 2, replicas of each 3")
                .containsPattern("segment.ms +18000000 +topic");
        assertThat(run("acl list").out()).contains("cert:earlier", "token:shop");
        assertThat(apply("quotas: {'token:shop': {requests: 5}}", "-o", "json").requireDone().out())
                .startsWith("{\"action\":\"change\",\"kind\":\"quota\",\"name\":\"token:shop\"");
    }

    @Test
    @Timeout(180)
    default void applyChangesNothingIfALaterLineIsWrong() throws Exception {
        run("topic create fixed --partitions 2").requireDone();

        refuses(2, "none can be removed", "fixed: {partitions: 1}");
        refuses(2, "apply deletes none", "fixed: {replicationFactor: 1}");
        refuses(
                2,
                "must not exceed its 4 replicas",
                "fixed: {replicationFactor: 4, config: {min.insync.replicas: 5}}");
        refuses(1, "min.insync.replicas", "fixed: {config: {min.insync.replicas: 4}}");
        refuses(1, "partition_count", "fixed: {partitions: 10001}");
        refuses(1, "4", "fixed: {replicationFactor: 4}");
        refuses(1, "cannot create topic 'wide'", "wide: {replicationFactor: 4}");

        assertThat(run("topic list").out()).doesNotContain("first");
    }

    private void refuses(int exitCode, String cause, String topic) throws IOException {
        Operator.Command outcome = apply("topics:\n  first:\n  " + topic);
        assertThat(outcome.err()).contains("wanted.yaml, line 3: ", cause, "Nothing was changed");
        assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(exitCode);
        assertThat(outcome.out()).isEmpty();
    }

    @Test
    @Timeout(180)
    @Order(FaultTests.LATE)
    default void checkRefusesARestartBesideANodeThatIsDown() throws Exception {
        run("topic create checked --partitions 2").requireDone();
        assertThat(run("cluster check --restart --nodes 3 --controllers 3").requireDone().out())
                .startsWith("safe\n");
        assertThat(run("cluster check --nodes 2").out())
                .contains("node 2 cannot be removed", "remove-controller 2");
        assertThat(run("cluster health --wait 1s --brokers 4").out())
                .contains("only 3 of 4 brokers");

        assertThat(node(2).terminate()).isZero();

        Deadline.await(
                "the restart is refused",
                () -> run("cluster check --restart").out().contains("these are down: [2]"));
        Operator.Command refused = run("cluster check --restart -o json");
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.out())
                .contains("\"safe\":false", "replicas on brokers [2] are not in sync");
    }

    @Test
    @Timeout(180)
    default void aClientGoesAroundALeaderThatItCannotConnectToAndReturns() throws Exception {
        assumeTrue(ClusterProcesses.canRelay(), "the proxies need Linux");
        links().cutBoth(Links.CLIENTS, 1);
        // Shorter than the 6 s after which a producer leaves any broker that does not answer.
        ProducerSettings hurried =
                ProducerSettings.defaults().withDeliveryTimeout(Duration.ofSeconds(5));
        try (TaffrailClient client = TaffrailClient.connect(node(0).api().toString());
                Producer producer = client.newProducer(hurried);
                Consumer consumer = client.newConsumer()) {
            TaffrailClient.await(
                    client.admin()
                            .createTopic(
                                    NewTopic.named("far")
                                            .withAssignments(List.of(List.of(1, 0, 2)))));
            consumer.assign(PartitionRef.of("far", 0), StartFrom.earliest());
            List<ConsumerRecord> read = new ArrayList<>();
            sendAndRead(producer, consumer, read);

            links().heal();
            links().delay(1, Links.CLIENTS, Duration.ofMillis(1)); // counts what passes
            Deadline.await(
                    "the leader itself sends ten answers and ten records",
                    () -> {
                        long before = links().hindered(1, Links.CLIENTS);
                        for (int i = 0; i < 10; i++) {
                            sendAndRead(producer, consumer, read);
                        }
                        return links().hindered(1, Links.CLIENTS) - before >= 20;
                    });
        }
    }

    private static void sendAndRead(Producer producer, Consumer consumer, List<ConsumerRecord> read)
            throws Exception {
        long offset =
                TaffrailClient.await(producer.send(ProducerRecord.of("far", "x")))
                        .offset()
                        .orElseThrow();
        assertThat(offset).isEqualTo(read.size());
        Deadline.await(
                "the record is read", () -> read.addAll(consumer.poll(Duration.ofMillis(100))));
        assertThat(read).hasSize((int) offset + 1);
    }
}
