// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.taffrail.api.MessageParts;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc.LogServiceBlockingV2Stub;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ProduceAck;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.logstore.files.NioFileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests "Parts" of log_service.proto on a whole node. */
@Timeout(120)
class MessagesWithPartsTest {
    private static final int PARTITIONS = 8;
    private static LocalNode node;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        node = LocalNode.start(folder, new NioFileSystem());
        node.createTopic("invalid", 1);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static ProduceRequest.Builder open(String topic, int partition) {
        return ProduceRequest.newBuilder()
                .setSlot(partition + 1)
                .setOpen(ProduceOpen.newBuilder().setTopic(topic).setPartition(partition));
    }

    private static ProduceRequest.Builder record(int partition, int bytes) {
        return ProduceRequest.newBuilder()
                .setSlot(partition + 1)
                .addRecords(NewRecord.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])));
    }

    /** Sends one message, half-closes the stream at once, and returns all responses. */
    private static List<ProduceResponse> produce(
            LogServiceBlockingV2Stub stub, ProduceRequest.Builder message) throws Exception {
        var call = stub.produce();
        call.write(message.build());
        call.halfClose();
        List<ProduceResponse> responses = new ArrayList<>();
        while (call.hasNext()) {
            responses.add(call.read());
        }
        return responses;
    }

    private static ProduceRequest.Builder twoRecordsInEachPartition(String topic) {
        node.createTopic(topic, PARTITIONS);
        ProduceRequest.Builder message = ProduceRequest.newBuilder();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            message.addParts(open(topic, partition))
                    .addParts(record(partition, 1))
                    .addParts(record(partition, 2));
        }
        return message;
    }

    @Test
    void partsCountAsRequestsInTheirOrderAndBeforeTheHalfClose() throws Exception {
        AtomicReference<Metadata> headers = new AtomicReference<>();
        var stub =
                node.log()
                        .withInterceptors(
                                MetadataUtils.newCaptureMetadataInterceptor(
                                        headers, new AtomicReference<>()));

        List<ProduceAck> acks =
                produce(stub, twoRecordsInEachPartition("written")).stream()
                        .flatMap(response -> response.getAcksList().stream())
                        .toList();

        assertThat(MessageParts.allowedBy(headers.get())).isEqualTo(MessageParts.MAX_BYTES);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(acks)
                    .filteredOn("slot", partition + 1)
                    .extracting(ProduceAck::getBaseOffset)
                    .containsExactly(0L, 1L);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void responsesHavePartsOnlyForAClientThatAllowsThem(boolean allows) throws Exception {
        String topic = "read-" + allows;
        produce(node.log(), twoRecordsInEachPartition(topic));
        FetchRequest.Builder opens = FetchRequest.newBuilder();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            opens.addPartsBuilder()
                    .setSlot(partition + 1)
                    .setOpen(
                            FetchOpen.newBuilder()
                                    .setTopic(topic)
                                    .setPartition(partition)
                                    .setEndOffset(2)
                                    .setStart(
                                            StartPosition.newBuilder()
                                                    .setAnchor(Anchor.ANCHOR_EARLIEST)));
        }
        var call =
                node.log()
                        .withInterceptors(
                                MetadataUtils.newAttachHeadersInterceptor(
                                        allows ? MessageParts.allowed() : new Metadata()))
                        .fetch();

        call.write(opens.build());
        call.halfClose();

        List<FetchResponse> responses = new ArrayList<>();
        boolean merged = false;
        while (call.hasNext()) {
            FetchResponse message = call.read();
            merged |= message.getPartsCount() > 0;
            responses.addAll(
                    message.getPartsCount() > 0 ? message.getPartsList() : List.of(message));
        }
        assertThat(merged).isEqualTo(allows);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            int slot = partition + 1;
            List<FetchResponse> ofSlot =
                    responses.stream().filter(each -> each.getSlot() == slot).toList();
            assertThat(ofSlot.get(0).hasOpened()).isTrue();
            assertThat(ofSlot)
                    .flatExtracting(FetchResponse::getBatchesList)
                    .extracting(RecordBatch::getBaseOffset)
                    .containsExactly(0L, 1L);
            assertThat(ofSlot.get(ofSlot.size() - 1).hasClosed()).isTrue();
        }
    }

    @Test
    void partsInAPartOrBesideAFieldAreRefused() throws Exception {
        ProduceRequest.Builder beside = open("invalid", 0).addParts(record(0, 1));

        for (ProduceRequest.Builder message :
                List.of(beside, ProduceRequest.newBuilder().addParts(beside))) {
            assertThat(produce(node.log(), message))
                    .singleElement()
                    .extracting(response -> response.getClosed().getMessage())
                    .asString()
                    .contains("parts");
        }
    }

    @Test
    void aMessageWithPartsAboveTheLimitEndsTheCall() {
        ProduceRequest.Builder message =
                ProduceRequest.newBuilder()
                        .addParts(open("invalid", 0))
                        .addParts(record(0, MessageParts.MAX_BYTES));

        assertThatThrownBy(() -> produce(node.log(), message))
                .hasMessageContainingAll("INVALID_ARGUMENT", "taffrail-parts");
    }
}
