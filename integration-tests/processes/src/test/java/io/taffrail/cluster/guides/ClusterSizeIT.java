// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Operator;
import io.taffrail.cluster.Workload;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.node.commands.SampleFile;
import io.taffrail.workload.Deadline;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the procedures of {@code docs/operate/cluster-size.md} on real processes, with clients that
 * fail after five seconds without success.
 */
@Timeout(900)
@Tag("soak")
class ClusterSizeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Set<Integer> ALONE = Set.of(0);
    private static final Set<Integer> THREE = Set.of(0, 1, 2);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private ClusterProcesses cluster;
    private Operator operator;
    private Observer observer;

    @Test
    void oneNodeWithDataGrowsToFiveAndShrinksToOne() throws Exception {
        try (ClusterProcesses started = ClusterProcesses.start(folder, ClusterOptions.combined(1));
                Observer seen = new Observer(started)) {
            cluster = started;
            observer = seen;
            operator = new Operator(started);
            Path lines = folder.resolve("lines.txt");
            SampleFile.write(lines, 2_000_000, 1);
            Files.writeString(lines, "\n", StandardOpenOption.APPEND); // ends the last record
            operator.done("topic", "create", "old", "--partitions", 1);
            operator.done("produce", "old", lines);
            getReachableAddress();
            NewTopic topic = NewTopic.named("steady").withPartitionCount(6);
            try (Workload workload =
                    Workload.beginWithTimeouts(started, topic, PATIENCE).withGroup()) {
                workload.awaitProgress();
                growToThree();
                workload.awaitProgress();
                growToFive();
                workload.awaitProgress();
                removeBroker(4);
                removeBroker(3);
                workload.awaitProgress();
                shrinkToOne();
                operator.awaitHealthy();
                assertThat(workload.judge()).isEmpty();
                assertThat(workload.failures()).isEmpty();
            }
            cluster.reconfigure(0, ALONE).awaitReady();
            assertThat(operator.done("consume", "old", "--until-end").bytes())
                    .isEqualTo(Files.readAllBytes(lines));
        }
    }

    /** Restarts the first node with another address, as a node that listened on loopback needs. */
    private void getReachableAddress() throws Exception {
        cluster.changeRaftAddress(0);
        cluster.reconfigure(0, ALONE).awaitReady();
    }

    private void growToThree() throws Exception {
        ClusterNode second = cluster.addCombined(1, THREE);
        ClusterNode third = cluster.addCombined(2, THREE);
        addController(second);
        addController(third);
        for (String topic : new String[] {"old", "steady", TopicEntry.GROUPS}) {
            Deadline.await(
                    topic + " gets three replicas without a command (P11, G15)",
                    () ->
                            observer.topic(0, topic).partitions().stream()
                                    .allMatch(partition -> partition.isr().size() == 3));
        }
        assertThat(operator.done("cluster", "describe").out())
                .contains("no, because it holds 39 replicas, and it is a controller");
        cluster.reconfigure(0, THREE).awaitReady();
        operator.awaitHealthy();
        // The others reach the first node at its present address, not at its first one.
        operator.done("cluster", "transfer-controller", 1);
        Deadline.await(
                "the first controller follows the second",
                () -> operator.run("cluster", "transfer-controller", 0).exitCode() == 0);
    }

    private void addController(ClusterNode node) throws Exception {
        Deadline.await(
                "node " + node.id() + " waits for a vote",
                () -> node.process().log().contains("has not been added to cluster"));
        operator.done("cluster", "add-controller", node.id(), "--api", node.api());
        node.awaitReady();
    }

    private void growToFive() throws Exception {
        cluster.addBroker(3);
        cluster.addBroker(4);
        operator.done("cluster", "reassign", "--balance", "--throttle", 0, "--watch");
        assertThat(broker(3).removalObstacle()).startsWith("it holds ");
        assertThat(broker(4).removalObstacle()).startsWith("it holds ");
    }

    private void removeBroker(int id) throws Exception {
        operator.done("broker", "decommission", id, "--throttle", 0);
        Deadline.await("broker " + id + " can be removed", () -> broker(id).safeToRemove());
        assertThat(operator.run("broker", "unregister", id).err()).contains("is alive");
        assertThat(cluster.node(id).terminate()).isZero();
        Deadline.await( // the controllers may see it as alive for a moment
                "broker " + id + " is unregistered",
                () -> operator.run("broker", "unregister", id).exitCode() == 0);
        cluster.remove(cluster.node(id));
    }

    private void shrinkToOne() throws Exception {
        for (String topic : new String[] {"old", "steady"}) {
            operator.done("topic", "alter", topic, "--replication-factor", 1, "--watch", "--yes");
        }
        operator.shrinkGroupsTopic(2, 1);
        operator.done("cluster", "remove-controller", 2);
        operator.done("cluster", "remove-controller", 1);
        removeBroker(2);
        removeBroker(1);
    }

    private BrokerSummary broker(int id) {
        return observer.broker(0, id).orElseThrow();
    }
}
