// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.taffrail.api.RecordBatchTranslator;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.logstore.files.Checksum;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.node.JavaCommand;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that producer ids cannot exhaust a heap of 128 MiB. */
@Timeout(240)
@Tag("processes")
class ProducerLimitIT {
    private static final int IDS = 656_000;
    private static final int IDS_PER_REQUEST = 4000;

    @Test
    void nodeRefusesAFloodOfIdsAndOpensDataThatHasOne(@TempDir Path folder) throws Exception {
        try (NodeProcess node =
                NodeProcess.start(
                        folder,
                        JavaCommand.shortLived("-Xmx128m"),
                        List.of("retention.interval.ms=100"))) {
            try (NodeChannel channel = NodeChannel.to(node)) {
                channel.createTopic("flooded", 1);
                channel.createTopic("quiet", 1);
                Throwable refusal = catchThrowable(() -> flood(channel));
                assertThat(refusal)
                        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "produce.max.producers");
                assertThat(node.metric("taffrail_producers "))
                        .isBetween(10_000.0, node.metric("taffrail_producers_limit"));
                assertThat(node.metric("taffrail_budget_used_ratio{budget=\"producers\"} "))
                        .isGreaterThan(0.99);
                assertThat(append(channel, "flooded", 1, 1)).as("a known producer").isPositive();
                assertThat(append(channel, "quiet", 1, 0)).as("another partition").isZero();
            }
            assertThat(node.terminate()).isZero();

            overfill(snapshotOf(node, "flooded"));
            node.start();
            try (NodeChannel channel = NodeChannel.to(node)) {
                assertThat(append(channel, "flooded", IDS / 2, 1))
                        .as("the newest producer")
                        .isPositive();
                Deadline.await("the others expire", () -> node.metric("taffrail_producers ") == 2);
            }
            assertThat(node.terminate()).isZero();
        }
    }

    private static void flood(NodeChannel channel) throws Exception {
        var stream = LogServiceGrpc.newBlockingV2Stub(channel.channel()).produce();
        stream.write(
                ProduceRequest.newBuilder()
                        .setOpen(ProduceOpen.newBuilder().setTopic("flooded"))
                        .build());
        stream.read();
        RecordBatch batch =
                RecordBatchTranslator.toProto(
                        new RecordBatchBuilder(Compression.NONE)
                                .append(0, null, new byte[1], List.of())
                                .build());
        for (long id = 1; id <= IDS; ) {
            ProduceRequest.Builder request = ProduceRequest.newBuilder();
            while (request.getBatchesCount() < IDS_PER_REQUEST) {
                request.addBatches(batch.toBuilder().setProducerId(id++));
            }
            stream.write(request.build());
            stream.read();
        }
    }

    private static long append(NodeChannel channel, String topic, long id, int sequence) {
        AppendRequest.Builder request = AppendRequest.newBuilder().setTopic(topic).setPartition(0);
        request.setProducerId(id)
                .setBaseSequence(sequence)
                .addRecords(NewRecord.getDefaultInstance());
        return channel.log().append(request.build()).getPlaces(0).getOffset();
    }

    private static Path snapshotOf(NodeProcess node, String topic) throws IOException {
        try (Stream<Path> files = Files.walk(node.data())) {
            return files.filter(file -> file.toString().endsWith(".producers"))
                    .filter(file -> file.getParent().getFileName().toString().contains(topic))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }

    /** Writes the snapshot of a build without a limit. All producers but one have expired. */
    private static void overfill(Path snapshot) throws IOException {
        byte[] file = new byte[24 + IDS * 48];
        ByteBuffer bytes = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
        bytes.put(Files.readAllBytes(snapshot), 0, 16).putInt(IDS);
        for (long id = 1; id <= IDS; id++) {
            boolean newest = id == IDS / 2;
            long timeMs = newest ? System.currentTimeMillis() : 0;
            bytes.putLong(id).putInt(0).putLong(timeMs).putInt(1);
            bytes.putInt(0).putInt(0).putLong(newest ? 1 : 0).putLong(timeMs);
        }
        bytes.putInt(Checksum.of(bytes.duplicate().flip()));
        Files.write(snapshot, file);
    }
}
