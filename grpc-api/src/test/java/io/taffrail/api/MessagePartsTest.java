// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.RecordBatch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessagePartsTest {
    private final List<String> sent = new ArrayList<>();
    private final MessagePartsCollector<String> collector =
            new MessagePartsCollector<>(parts -> String.join("+", parts), sent::add);

    @Test
    void smallMessagesAreMergedAndALargeOneKeepsItsPlace() {
        collector.send("a", 100, MessageParts.MAX_BYTES);
        collector.send("b", 100, MessageParts.MAX_BYTES);
        collector.send("large", MessageParts.MAX_PART_BYTES, MessageParts.MAX_BYTES);
        collector.send("c", 100, MessageParts.MAX_BYTES);
        assertThat(sent).containsExactly("a+b", "large");

        collector.flush();
        assertThat(sent).containsExactly("a+b", "large", "c");
    }

    @Test
    void noMergedMessageExceedsWhatTheReceiverAllows() {
        int twoParts = 2 * MessageParts.bytesAsPart(100);
        List.of("a", "b", "c").forEach(each -> collector.send(each, 100, twoParts));
        List.of("d", "e").forEach(each -> collector.send(each, 100, twoParts - 1));
        collector.send("f", 100, 0);

        assertThat(sent).containsExactly("a+b", "c", "d", "e", "f");
    }

    @ParameterizedTest
    @CsvSource({"1000, 1000", "99999999999, 262144", "-5, 0", "yes, 0", "'', 0"})
    void theHeaderAllowsAtMostTheLargestSize(String value, int bytes) {
        Metadata headers = new Metadata();
        assertThat(MessageParts.allowedBy(headers)).isZero();
        headers.put(Metadata.Key.of("taffrail-parts", Metadata.ASCII_STRING_MARSHALLER), value);
        assertThat(MessageParts.allowedBy(headers)).isEqualTo(bytes);
    }

    @Test
    void partsAreWrittenAndSplitAsProtobufEncodesThem() throws IOException {
        FetchRequest part =
                FetchRequest.newBuilder()
                        .setOpen(FetchOpen.newBuilder().setTopic("x".repeat(200)))
                        .build();
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        for (int i = 0; i < 2; i++) {
            MessageParts.writePrefix(part.getSerializedSize(), written);
            part.writeTo(written);
        }

        assertThat(written.toByteArray())
                .isEqualTo(
                        FetchRequest.newBuilder()
                                .addParts(part)
                                .addParts(part)
                                .build()
                                .toByteArray());
        assertThat(ReceivedMessage.read(new ByteArrayInputStream(written.toByteArray())).parts())
                .extracting(ReceivedMessage::bytes)
                .containsExactly(part.toByteString(), part.toByteString());
    }

    @Test
    void aViewOfAPartEndsWhereThePartDoes() {
        FetchResponse first = FetchResponse.newBuilder().setSlot(1).build();
        FetchResponse content =
                FetchResponse.newBuilder()
                        .addBatches(RecordBatch.newBuilder().setBaseOffset(7))
                        .build();
        FetchResponse second = content.toBuilder().setSlot(2).build();
        byte[] merged =
                FetchResponse.newBuilder()
                        .addAllParts(List.of(first, second, first))
                        .build()
                        .toByteArray();

        ReceivedMessage.Split<FetchResponse> split =
                ReceivedMessage.read(new ByteArrayInputStream(merged))
                        .partViews()
                        .get(1)
                        .split(
                                FetchResponse.parser(),
                                field -> field == FetchResponse.BATCHES_FIELD_NUMBER);

        assertThat(split.header()).isEqualTo(FetchResponse.newBuilder().setSlot(2).build());
        assertThat(split.content()).isEqualTo(ByteBuffer.wrap(content.toByteArray()));
        ReceivedMessage cut =
                ReceivedMessage.read(new ByteArrayInputStream(merged, 0, merged.length - 1));
        assertThatThrownBy(cut::partViews).isInstanceOf(StatusRuntimeException.class);
    }
}
