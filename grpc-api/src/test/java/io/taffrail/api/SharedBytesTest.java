// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.KnownLength;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests with random batches that the paths which share bytes equal those which copy them. */
class SharedBytesTest {
    private static final class Transport extends ByteArrayInputStream implements KnownLength {
        Transport(byte[] bytes) {
            super(bytes);
        }
    }

    @Test
    void aBatchTravelsUnchangedFromItsBuilderToItsReader() throws Exception {
        Random random = new Random(1);
        for (Compression compression : List.of(Compression.NONE, Compression.GZIP)) {
            RecordBatchBuilder builder = new RecordBatchBuilder(compression);
            for (int i = 0; i < 100; i++) {
                fill(builder.reset(), random);
                byte[] entry = copied(builder.build());
                assertThat(shared(builder.view())).isEqualTo(entry);

                FetchResponse received =
                        ReceivedMessage.read(new Transport(entry)).parse(FetchResponse.parser());
                assertThat(received).isEqualTo(FetchResponse.parseFrom(entry));
                assertThat(shared(RecordBatchTranslator.toModel(received.getBatches(0))))
                        .isEqualTo(entry);
                assertThat(
                                shared(
                                        ProducedBatch.fromEntry(
                                                ByteBuffer.wrap(entry).asReadOnlyBuffer())))
                        .isEqualTo(entry);
            }
        }
    }

    @Test
    void parsedRecordsAreAViewOfTheReceivedArray() throws IOException {
        RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
        fill(builder, new Random(2));
        ReceivedMessage message = ReceivedMessage.read(new Transport(copied(builder.build())));
        ByteString records = message.parse(FetchResponse.parser()).getBatches(0).getRecords();
        assertThat(ArrayView.of(records).array()).isSameAs(ArrayView.of(message.bytes()).array());
    }

    @Test
    void bytesInSeveralPartsAreJoined() {
        ByteString parts =
                ByteString.copyFromUtf8("a".repeat(500))
                        .concat(ByteString.copyFromUtf8("b".repeat(500)));
        assertThat(ArrayView.of(parts)).isEqualTo(ByteBuffer.wrap(parts.toByteArray()));
    }

    private static void fill(RecordBatchBuilder builder, Random random) {
        for (int left = random.nextInt(10); left >= 0; left--) {
            byte[] value = new byte[random.nextInt(4_000)];
            random.nextBytes(value);
            builder.append(random.nextInt(1_000), null, value, List.of());
        }
    }

    private static byte[] copied(ProducedBatch batch) {
        ByteBuffer entry = ByteBuffer.allocate(batch.entryBytes());
        batch.writeHeader(entry);
        return entry.put(batch.records()).array();
    }

    private static byte[] shared(ProducedBatch batch) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(RecordBatchLayout.HEADER_BYTES);
        batch.writeHeader(header);
        ByteArrayOutputStream entry = new ByteArrayOutputStream();
        entry.writeBytes(header.array());
        batch.writeRecords(entry);
        return entry.toByteArray();
    }
}
