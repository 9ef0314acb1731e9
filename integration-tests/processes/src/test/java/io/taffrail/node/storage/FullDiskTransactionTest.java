// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.taffrail.api.v1.Writer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.StubTransactions;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.workload.Deadline;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactions on a node whose disk is at its reserve (T7). */
@Timeout(120)
class FullDiskTransactionTest {
    private static final String TOPIC = "full";
    private static final long RESERVE_BYTES = 1L << 30;

    @Test
    void aForcedAbortLetsReadersContinue(@TempDir Path folder) throws Exception {
        SimulatedDisk disk = new SimulatedDisk(1);
        disk.setCapacityBytes(2 * RESERVE_BYTES);
        try (SimulatedDiskNode node =
                new SimulatedDiskNode(
                        disk, folder.resolve("data"), "disk.reserve.bytes=" + RESERVE_BYTES)) {
            node.start();
            ManagedChannel channel =
                    Grpc.newChannelBuilder(
                                    node.api().toString(), InsecureChannelCredentials.create())
                            .build();
            try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
                TaffrailClient.await(
                        client.admin().createTopic(NewTopic.named(TOPIC).withPartitionCount(1)));
                StubTransactions log = new StubTransactions(channel, TOPIC);
                Writer writer = log.begin("aborted");
                log.append("held back");
                disk.setCapacityBytes(RESERVE_BYTES);
                Deadline.await(
                        "the broker is read-only",
                        () ->
                                TaffrailClient.await(client.admin().describeCluster())
                                        .brokers()
                                        .get(0)
                                        .readOnly());
                assertThatThrownBy(() -> log.append("no room")).hasMessageContaining("is full");

                log.forceAbort(writer);

                assertThat(log.read()).containsExactly("held back");
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
