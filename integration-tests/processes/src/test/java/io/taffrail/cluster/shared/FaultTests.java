// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.faults.Fault.Stage;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.node.PlainProducer;
import io.taffrail.testsupport.EntryDamage;
import io.taffrail.workload.Deadline;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Faults on the shared cluster. {@code ClusterFaultsIT} has the other faults. Each test has another
 * leader as its victim, because a broker that is fenced three times in five minutes has to wait
 * (P6).
 */
interface FaultTests {
    int PARTITIONS = 3;

    /** Order of tests that restart nodes, because a new process needs more CPU time at first. */
    int LATE = Order.DEFAULT + 1;

    FaultyCluster cluster();

    @Test
    default void aNodeWithAFullDiskLeadsNothing() throws Exception {
        cluster().survive(FaultyCluster.topic("full", PARTITIONS, 2), cluster().fullDisk());
    }

    /** Each replica finds its damage only when it leads, after the one before it has truncated. */
    @Test
    default void replicasThatAreAllDamagedAtDifferentOffsetsRepairEachOther() throws Exception {
        String topic = cluster().createTopic("damaged", 0);
        List<String> values = IntStream.range(0, 6).mapToObj(i -> "pay " + i + " EUR").toList();
        for (String value : values) {
            cluster().operator().done("produce", topic, "--partition", 0, "--message", value);
        }
        for (ClusterNode node : cluster().processes().nodes()) {
            EntryDamage.VALUE.inNode(node.data(), topic, 1 + node.id());
        }

        Deadline.require(
                "all records are readable",
                () ->
                        cluster()
                                .operator()
                                .run("consume", topic, "--until-end")
                                .out()
                                .lines()
                                .toList()
                                .equals(values));
        cluster().operator().awaitHealthy();
        assertThat(cluster().operator().done("topic", "describe", topic, "-o", "json").out())
                .as("the leadership has moved, so the records did not come from memory")
                .containsPattern("\"leaderEpoch\": ?[1-9]");
    }

    /**
     * Includes a client that is not idempotent. A stopping leader answers everything that it has
     * written, so that such a client repeats nothing that is stored.
     */
    @Test
    @Tag("soak")
    @Order(LATE + 1)
    default void aRollingRestartStoresEachRecordOnce() throws Exception {
        cluster().createTopic("plain", 0);
        ProduceOpen open = ProduceOpen.newBuilder().setTopic("plain").build();
        try (PlainProducer producer =
                new PlainProducer(cluster().processes().node(0).api(), open)) {
            cluster()
                    .survive(
                            FaultyCluster.topic("restarted", PARTITIONS, 0),
                            stage -> restartAll(stage, producer));
            int sent = producer.finish();
            assertThat(producer.resent()).as("requests in flight at the restarts").isPositive();
            assertThat(cluster().values("plain")).isEqualTo(numbers(sent));
        }
    }

    private static void restartAll(Stage stage, PlainProducer producer) throws Exception {
        for (ClusterNode node : stage.cluster().nodes()) {
            producer.awaitAnswers(100);
            assertThat(node.terminate()).as("exit code of node " + node.id()).isZero();
            producer.pause();
            node.start();
            stage.observer().awaitInSync(node.id(), stage.topic());
        }
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
