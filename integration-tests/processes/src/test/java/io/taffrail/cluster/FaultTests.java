// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.InitProducerResponse;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.cluster.Fault.Leadership;
import io.taffrail.cluster.Fault.Stage;
import io.taffrail.node.PlainProducer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests for each kind of fault that real processes can have. {@link ClusterFaultsIT} has the other
 * faults. Each test has another leader as its victim, because a broker that is fenced three times
 * in five minutes has to wait (P6).
 */
interface FaultTests {
    int PARTITIONS = 3;
    int LATE = Order.DEFAULT + 1;

    FaultyCluster cluster();

    /**
     * Comes late, as do all tests that restart nodes, because a new process needs more CPU time at
     * first. Includes a client that repeats each request at one broker until it is answered.
     */
    @Test
    @Order(LATE)
    default void aKilledLeaderIsReplaced() throws Exception {
        cluster().createTopic("simple", 1);
        cluster()
                .survive(
                        FaultyCluster.topic("killed", PARTITIONS, 1),
                        stage -> {
                            Leadership leadership = stage.leadership();
                            appendWhileKilled("simple", leadership.leader());
                            NodeFaults.awaitOtherLeader(stage, leadership);
                            stage.workload().awaitProgress();
                            leadership.leader().start();
                        });
    }

    private void appendWhileKilled(String topic, ClusterNode leader) throws Exception {
        InitProducerResponse producer =
                cluster().stubs().log(0).initProducer(InitProducerRequest.getDefaultInstance());
        for (int sequence = 0; sequence < 100; sequence++) {
            if (sequence == 50) {
                leader.kill();
            }
            appendUntilAnswered(
                    AppendRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(0)
                            .setProducerId(producer.getProducerId())
                            .setProducerEpoch(producer.getProducerEpoch())
                            .setBaseSequence(sequence)
                            .addRecords(
                                    NewRecord.newBuilder()
                                            .setValue(ByteString.copyFromUtf8("" + sequence)))
                            .build());
        }
        assertThat(values(topic)).isEqualTo(numbers(100));
    }

    private void appendUntilAnswered(AppendRequest request) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(120);
        while (true) {
            try {
                var unused = cluster().stubs().log(0).append(request);
                return;
            } catch (StatusRuntimeException e) {
                assertThat(e.getStatus().getCode())
                        .isIn(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);
                assertThat(System.nanoTime()).as("%s", e).isLessThan(deadline);
                TimeUnit.MILLISECONDS.sleep(20); // pause between two attempts of a client
            }
        }
    }

    @Test
    default void aNodeWithAFullDiskLeadsNothing() throws Exception {
        cluster().survive(FaultyCluster.topic("full", PARTITIONS, 2), cluster().fullDisk());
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
            assertThat(values("plain")).isEqualTo(numbers(sent));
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

    private List<String> values(String topic) {
        return cluster().operator().done("consume", topic, "--until-end").out().lines().toList();
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
