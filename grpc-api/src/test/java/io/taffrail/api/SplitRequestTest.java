// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SplitRequestTest {
    private static final ProducedBatch BATCH =
            new RecordBatchBuilder(Compression.NONE)
                    .producer(7, 1, 20)
                    .append(5, null, new byte[40], List.of())
                    .build();
    private static final ProduceRequest FIELDS =
            ProduceRequest.newBuilder().setSlot(300).setExpectedBaseOffset(9).build();
    private static final ProduceFrame FRAME = ProduceFrame.of(FIELDS, BATCH);

    private static byte[] bytesOf(ProduceFrame frame) throws IOException {
        return ProduceFrame.METHOD.streamRequest(frame).readAllBytes();
    }

    private static Optional<SplitRequest> split(byte[] bytes) {
        return SplitRequest.of(
                ReceivedMessage.read(
                        new ByteArrayInputStream(bytes), ByteBuffer.allocateDirect(bytes.length)));
    }

    /** Checks that both forms are the same request for protobuf, or that it refuses both. */
    private static void assertMeansTheSame(SplitRequest split, byte[] bytes)
            throws RefusedException {
        Optional<ProduceRequest> whole = parse(ByteString.copyFrom(bytes));
        Optional<ProduceRequest> fields = parse(split.fields().bytes());
        assertThat(fields.isPresent()).isEqualTo(whole.isPresent());
        if (whole.isEmpty()) {
            return;
        }
        ProduceRequest.Builder withoutRecords = whole.get().toBuilder();
        withoutRecords.getBatchesBuilder(0).clearRecords();
        assertThat(fields).contains(withoutRecords.build());
        assertThat(RecordBatchTranslator.toProto(split.batch()).toBuilder().clearCrc32C().build())
                .isEqualTo(
                        RecordBatchTranslator.toProto(
                                        RecordBatchTranslator.toModel(whole.get().getBatches(0)))
                                .toBuilder()
                                .clearCrc32C()
                                .build());
        assertThat(ByteString.copyFrom(bytes).endsWith(split.copyOfBatch())).isTrue();
    }

    private static Optional<ProduceRequest> parse(ByteString bytes) {
        try {
            return Optional.of(ProduceRequest.parseFrom(bytes));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Test
    void leavesTheRecordsOfAFrameInTheirMemory() throws Exception {
        byte[] bytes = bytesOf(FRAME);

        SplitRequest split = split(bytes).orElseThrow();

        assertMeansTheSame(split, bytes);
        assertThat(split.batch().records().isDirect()).isTrue();
        assertThat(split.batch().crc32c())
                .hasValue(ProduceRequest.parseFrom(bytes).getBatches(0).getCrc32C());
    }

    @Test
    void aFrameOfThisProcessStaysUnchanged() throws Exception {
        byte[] bytes = bytesOf(FRAME);

        SplitRequest split =
                ProduceFrame.splitOf(ProduceFrame.METHOD.streamRequest(FRAME)).orElseThrow();

        assertMeansTheSame(split, bytes);
        assertThat(split.batch()).isSameAs(BATCH);
        assertThat(bytesOf(FRAME)).isEqualTo(bytes);
    }

    @Test
    void leavesOtherFormsToProtobuf() throws IOException {
        ByteString frame = ByteString.copyFrom(bytesOf(FRAME));
        ByteString generated =
                FIELDS.toBuilder()
                        .addBatches(RecordBatchTranslator.toProto(BATCH))
                        .build()
                        .toByteString();

        assertThat(
                        List.of(
                                FIELDS.toByteString(),
                                generated,
                                frame.concat(frame),
                                frame.concat(FIELDS.toByteString()),
                                frame.substring(0, frame.size() - 1)))
                .allSatisfy(other -> assertThat(split(other.toByteArray())).isEmpty());
    }

    @Test
    void agreesWithProtobufAfterAnyChangeOfOneByte() throws Exception {
        byte[] sound = bytesOf(FRAME);
        for (int at = 0; at < sound.length; at++) {
            for (int value = 0; value < 256; value++) {
                byte[] bytes = sound.clone();
                bytes[at] = (byte) value;
                Optional<SplitRequest> split = split(bytes);
                if (split.isPresent()) {
                    assertMeansTheSame(split.get(), bytes);
                }
            }
        }
    }
}
