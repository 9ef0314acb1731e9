// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.InitProducerResponse;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.faults.Fault.Leadership;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the main job on three real nodes: producers, readers and a group lose nothing when a leader
 * is killed.
 */
@Timeout(300)
class KilledLeaderIT {
    private static final int PARTITIONS = 3;

    private FaultyCluster cluster;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        cluster = FaultyCluster.start(folder);
        cluster.operator().awaitHealthy();
    }

    @AfterEach
    void stop() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** Includes a client that repeats each request at one broker until it is answered. */
    @Test
    void aKilledLeaderIsReplaced() throws Exception {
        cluster.createTopic("simple", 1);
        cluster.survive(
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
                cluster.stubs().log(0).initProducer(InitProducerRequest.getDefaultInstance());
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
        assertThat(cluster.values(topic))
                .isEqualTo(IntStream.range(0, 100).mapToObj(Integer::toString).toList());
    }

    private void appendUntilAnswered(AppendRequest request) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(120);
        while (true) {
            try {
                var _ = cluster.stubs().log(0).append(request);
                return;
            } catch (StatusRuntimeException e) {
                assertThat(e.getStatus().getCode())
                        .isIn(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);
                requireInTime(System.nanoTime() < deadline, "an answer other than " + e);
                TimeUnit.MILLISECONDS.sleep(20); // pause between two attempts of a client
            }
        }
    }
}
