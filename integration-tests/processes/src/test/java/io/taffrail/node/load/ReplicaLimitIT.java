// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.node.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits of replicas on a node with a heap of 128 MiB. */
@Tag("processes")
class ReplicaLimitIT {
    private static final List<String> SMALL =
            List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError");

    @TempDir Path folder;

    private NodeProcess start(String limit) throws IOException {
        return NodeProcess.start(
                folder, SMALL, List.of("disk.reserve.bytes=0", "broker.max.replicas=" + limit));
    }

    @Test
    void aNodeRefusesWhatItsHeapCannotHoldAndOpensWhatItHas() throws IOException {
        try (NodeProcess node = start("auto");
                NodeChannel channel = NodeChannel.to(node)) {
            assertThat(node.metric("taffrail_replicas_limit")).isBetween(1400.0, 1536.0);
            requireRefused(channel, 2000, "broker.max.replicas");
            requireRefused(channel, 10_000, "cluster.max.replicas");
            channel.createTopic("kept", 3);
        }
        try (NodeProcess node = start("2");
                NodeChannel channel = NodeChannel.to(node)) {
            appendToAll(channel, 3);
            requireRefused(channel, 1, "broker.max.replicas is 2");
        }
    }

    @Test
    @Tag("soak")
    void aNodeAtItsLimitUsesLessThanAQuarterOfItsHeapForReplicas() throws IOException {
        try (NodeProcess node = start("auto");
                NodeChannel channel = NodeChannel.to(node)) {
            int limit = (int) node.metric("taffrail_replicas_limit");
            long before = NodeFigures.afterCollection(node).heapBytes();
            channel.createTopic("kept", limit);
            appendToAll(channel, limit);

            requireRefused(channel, 1, "broker.max.replicas");
            assertThat(NodeFigures.afterCollection(node).heapBytes() - before).isLessThan(32 << 20);
        }
    }

    private static void requireRefused(NodeChannel channel, int partitions, String why) {
        assertThatThrownBy(() -> channel.createTopic("more", partitions))
                .hasMessageContainingAll("FAILED_PRECONDITION", why);
    }

    private static void appendToAll(NodeChannel channel, int partitions) {
        try (AppendStream producer = new AppendStream(channel, "kept")) {
            for (int partition = 0; partition < partitions; partition++) {
                producer.append(partition, Batches.random(4, 5, 200));
            }
            producer.flush();
        }
    }
}
