// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.LogServiceGrpc.LogServiceBlockingStub;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.node.monitoring.SpanReceiver.ReceivedSpan;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Sends requests of one trace to a node, and receives the node's part of the trace. */
@ExtendWith(SharedNode.class)
class TracesIT {
    private static final String TOPIC = "traced";
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";

    private static final String STATE = "vendor=1,other=2";

    /**
     * Serves all tests, because the node repeats an export whose collector ends before it answers.
     */
    private static SpanReceiver collector;

    @BeforeAll
    static void startCollector() throws IOException {
        collector = new SpanReceiver(SharedNode.COLLECTOR_PORT);
    }

    @AfterAll
    static void stopCollector() {
        collector.close();
    }

    @BeforeEach
    void forgetSpans() {
        collector.spans().clear();
    }

    private static String context(String span) {
        return "00-" + TRACE + "-" + span + "-01";
    }

    private static LogServiceBlockingStub within(LogServiceBlockingStub stub, String span) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), context(span));
        for (String part : STATE.split(",", -1)) {
            headers.put(Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER), part);
        }
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Test
    void nodeContinuesTheTracesOfProducersAndConsumers(NodeProcess node) throws Exception {
        String produce = "1111111111111111";
        String append = "2222222222222222";
        String read = "3333333333333333";
        try (NodeChannel channel = NodeChannel.to(node);
                TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            channel.createTopic(TOPIC, 1);
            ProducerRecord record =
                    ProducerRecord.of(TOPIC, "1")
                            .withHeader("tracestate", STATE.getBytes(UTF_8))
                            .withHeader("traceparent", context(produce).getBytes(UTF_8));
            var unusedPosition = TaffrailClient.await(client.newProducer().send(record));
            var unusedAppend =
                    within(channel.log(), append)
                            .append(
                                    AppendRequest.newBuilder()
                                            .setTopic(TOPIC)
                                            .addRecords(NewRecord.getDefaultInstance())
                                            .build());
            var unusedRead =
                    within(channel.log(), read)
                            .read(ReadRequest.newBuilder().setTopic(TOPIC).build());

            Deadline.await("the node sends five spans", () -> collector.spans().size() == 5);
            assertThat(collector.spans()).extracting(ReceivedSpan::traceId).containsOnly(TRACE);
            assertThat(collector.spans()).extracting(ReceivedSpan::state).containsOnly(STATE);
            assertThat(collector.spans())
                    .extracting(ReceivedSpan::name, ReceivedSpan::parentId)
                    .contains(
                            tuple("append traced", produce),
                            tuple("append traced", append),
                            tuple("fetch traced", read));
            assertThat(collector.spans())
                    .filteredOn(span -> span.name().equals("commit traced"))
                    .extracting(ReceivedSpan::parentId)
                    .containsExactlyInAnyOrderElementsOf(
                            collector.spans().stream()
                                    .filter(span -> span.name().equals("append traced"))
                                    .map(ReceivedSpan::id)
                                    .toList());
        }
    }

    @Test
    void nodeContinuesTheTracesOfSmallAndLargeTransactions(NodeProcess node) throws Exception {
        String topic = "traced-transactions";
        String small = "4444444444444444";
        String large = "5555555555555555";
        try (NodeChannel channel = NodeChannel.to(node);
                TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            channel.createTopic(topic, 1);
            TransactionalProducer producer =
                    client.newTransactionalProducer(topic, TransactionSettings.defaults());
            for (String span : List.of(small, large)) {
                producer.send(ProducerRecord.of(topic, "not traced"));
                producer.send(
                        ProducerRecord.of(topic, new byte[span.equals(large) ? 100_000 : 1])
                                .withHeader("tracestate", STATE.getBytes(UTF_8))
                                .withHeader("traceparent", context(span).getBytes(UTF_8)));
                producer.commit();
            }

            Deadline.await("the node sends four spans", () -> collector.spans().size() == 4);
            assertThat(collector.spans()).extracting(ReceivedSpan::state).containsOnly(STATE);
            assertThat(collector.spans())
                    .extracting(ReceivedSpan::name, ReceivedSpan::parentId)
                    .contains(tuple("append " + topic, small), tuple("append " + topic, large));
        }
    }
}
