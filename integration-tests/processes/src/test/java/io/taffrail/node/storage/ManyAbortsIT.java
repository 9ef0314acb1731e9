// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.taffrail.api.RecordBatchTranslator;
import io.taffrail.api.v1.CloseWriterRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.Writer;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.node.JavaCommand;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that aborts in one partition neither fill a heap of 256 MiB nor stop new transactions
 * (T14).
 */
class ManyAbortsIT {
    private static final String TOPIC = "endless";

    @TempDir private Path folder;

    @Test
    @Tag("processes")
    @Timeout(120)
    void transactionsCommitAfterMoreAbortsThanTheMemoryHolds() throws Exception {
        try (NodeProcess node = start("produce.max.producers=250")) {
            abortAndCommit(node, 3, 150);
        }
    }

    @Test
    @Tag("soak")
    @Timeout(1_200)
    void transactionsCommitBesideAMillionAborts() throws Exception {
        try (NodeProcess node = start()) {
            abortAndCommit(node, 125, 8_000);
            node.kill();
            node.start();
            assertCommitted(node, 125);
            assertThat(node.terminate()).isZero();
            assertThat(files(node, ".producers"))
                    .isNotEmpty()
                    .allMatch(file -> file.toFile().length() < 1 << 20); // with open transactions

            assertThat(files(node, ".aborts")).isNotEmpty();
            for (Path file : files(node, ".aborts")) {
                Files.delete(file);
            }
            node.start();
            assertCommitted(node, 125);
        }
    }

    private NodeProcess start(String... settings) throws IOException {
        return NodeProcess.start(folder, JavaCommand.shortLived("-Xmx256m"), List.of(settings));
    }

    private static void abortAndCommit(NodeProcess node, int rounds, int aborts) throws Exception {
        try (NodeChannel channel = NodeChannel.to(node)) {
            channel.createTopic(TOPIC, 1);
            var transactions = TransactionServiceGrpc.newBlockingStub(channel.channel());
            OpenWriterRequest open = OpenWriterRequest.newBuilder().setGroupId("shop").build();
            Writer sound = transactions.openWriter(open).getWriter();
            for (int round = 0; round < rounds; round++) {
                long fromOffset = stableOffset(channel);
                Writer failing = transactions.openWriter(open).getWriter();
                begin(channel, failing, aborts);
                var unusedClose =
                        transactions.closeWriter(
                                CloseWriterRequest.newBuilder().setWriter(failing).build());
                TransactRequest.Builder commit =
                        TransactRequest.newBuilder().setWriter(sound).setNumber(round);
                commit.addRecordsBuilder()
                        .setTopic(TOPIC)
                        .addRecordsBuilder()
                        .setValue(ByteString.copyFromUtf8(String.valueOf(round)));
                var unusedCommit = transactions.transact(commit.build());
                Deadline.require(
                        "the commit behind the aborts is readable",
                        () -> read(channel, fromOffset).getRecordsCount() > 0);
            }
        }
        assertCommitted(node, rounds);
    }

    /** Begins many transactions of one writer, which is faster than a writer for each. */
    private static void begin(NodeChannel channel, Writer writer, int count) throws Exception {
        var stream = LogServiceGrpc.newBlockingV2Stub(channel.channel()).produce();
        stream.write(
                ProduceRequest.newBuilder()
                        .setOpen(ProduceOpen.newBuilder().setTopic(TOPIC))
                        .build());
        stream.read();
        ProduceRequest.Builder request = ProduceRequest.newBuilder();
        for (int number = 0; number < count; number++) {
            request.addBatches(
                    RecordBatchTranslator.toProto(
                            new RecordBatchBuilder(Compression.NONE)
                                    .producer(writer.getProducerId(), number, 0)
                                    .append(0, null, new byte[1], List.of())
                                    .build()));
            if (request.getBatchesCount() == 4_000 || number == count - 1) {
                stream.write(request.build());
                stream.read();
                request.clear();
            }
        }
        stream.halfClose();
        while (stream.read() != null) {
            // The stream ends after the last acknowledgement.
        }
    }

    private static void assertCommitted(NodeProcess node, int rounds) {
        List<String> values = new ArrayList<>();
        try (NodeChannel channel = NodeChannel.to(node)) {
            ReadResponse last = ReadResponse.getDefaultInstance();
            do {
                last = read(channel, last.getNext().getOffset());
                last.getRecordsList()
                        .forEach(record -> values.add(record.getValue().toStringUtf8()));
            } while (last.getNext().getOffset() < last.getHighWatermark());
        }
        assertThat(values).isEqualTo(IntStream.range(0, rounds).mapToObj(String::valueOf).toList());
    }

    private static long stableOffset(NodeChannel channel) {
        ReadRequest.Builder request = ReadRequest.newBuilder().setTopic(TOPIC);
        request.getStartBuilder().setLastRecords(1);
        return channel.log().read(request.build()).getHighWatermark();
    }

    private static ReadResponse read(NodeChannel channel, long offset) {
        ReadRequest.Builder request = ReadRequest.newBuilder().setTopic(TOPIC);
        request.getStartBuilder().getPositionBuilder().setOffset(offset);
        return channel.log().read(request.build());
    }

    private static List<Path> files(NodeProcess node, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(node.data())) {
            return files.filter(file ->
                            file.toString().contains(TOPIC) && file.toString().endsWith(suffix))
                    .toList();
        }
    }
}
