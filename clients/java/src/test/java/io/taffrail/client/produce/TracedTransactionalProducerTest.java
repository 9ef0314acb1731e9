// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.model.LogError;
import io.taffrail.testsupport.fake.FakeCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TracedTransactionalProducerTest {
    @RegisterExtension
    static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

    private static final ProducerRecord RECORD = ProducerRecord.of("orders", "value");

    private final List<ProducerRecord> sent = new ArrayList<>();
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();
    private final TransactionalProducer producer =
            new TracedTransactionalProducer(new OneOutcome(), TELEMETRY.getOpenTelemetry());

    private final class OneOutcome implements TransactionalProducer {
        @Override
        public void fence() {}

        @Override
        public void send(ProducerRecord record) {
            sent.add(record);
        }

        @Override
        public void commit() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> commitAsync() {
            return outcome.copy();
        }

        @Override
        public void abort() {}

        @Override
        public void close() {}
    }

    private static List<String> errors() {
        return TELEMETRY.getSpans().stream()
                .map(span -> span.getAttributes().get(AttributeKey.stringKey("error.type")))
                .toList();
    }

    @Test
    void spanLastsUntilTheCommitAndItsContextTravelsWithTheRecord() {
        producer.send(RECORD);
        CompletableFuture<Void> committed = producer.commitAsync();
        producer.send(RECORD); // of the next transaction
        assertThat(TELEMETRY.getSpans()).isEmpty();

        outcome.complete(null);

        assertThat(committed).isCompleted();
        assertThat(TELEMETRY.getSpans()).hasSize(1);
        SpanData send = TELEMETRY.getSpans().get(0);
        assertThat(send.getName()).isEqualTo("send orders");
        assertThat(send.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
        assertThat(TraceHeader.sampled(sent.get(0).headers()).parent())
                .contains(send.getTraceId(), send.getSpanId());
    }

    @Test
    void spansOfRecordsThatAreNotCommittedHaveTheReason() {
        outcome.completeExceptionally(TaffrailException.of(LogError.UNKNOWN_TOPIC, "no topic"));

        producer.send(RECORD);
        assertThatThrownBy(producer::commit)
                .isInstanceOf(TaffrailException.class)
                .hasMessage("no topic");
        producer.send(RECORD);
        producer.abort();
        producer.send(RECORD);
        producer.close();

        assertThat(errors())
                .containsExactly("UNKNOWN_TOPIC", "TRANSACTION_ABORTED", "TRANSACTION_ABORTED");
    }

    @Test
    void aLargeTransactionHoldsALimitedNumberOfSpans() {
        for (int i = 0; i < TracedTransactionalProducer.MAX_WAITING_SPANS + 3; i++) {
            producer.send(RECORD);
        }

        assertThat(TELEMETRY.getSpans()).hasSize(3);
    }

    @Test
    void aClientTracesItsTransactionalProducers() {
        try (FakeCluster cluster = new FakeCluster(1);
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap())) {
            TransactionalProducer real =
                    client.newTransactionalProducer("group", TransactionSettings.defaults());
            real.close();

            assertThatThrownBy(() -> real.send(RECORD)).hasMessage("the producer is closed");
        }
        assertThat(errors()).containsExactly(IllegalStateException.class.getName());
    }
}
