// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.trace;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.logstore.AppendResult;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

final class OtlpTracesTest {
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String CLIENT = "b7ad6b7169203331";
    private static final String SAMPLED = "00-" + TRACE + "-" + CLIENT + "-01";
    private static final String NOT_SAMPLED = "00-" + TRACE + "-" + CLIENT + "-00";
    private static final TopicPartition PARTITION =
            new TopicPartition("orders", TopicId.random(), 2);

    private final InMemorySpanExporter exported = InMemorySpanExporter.create();

    private OtlpTraces traces(double ratio) {
        return new OtlpTraces(Resource.empty(), ratio, SimpleSpanProcessor.create(exported));
    }

    private static AppendTicket accepted(CompletableFuture<Optional<LogFailure>> acknowledged) {
        return new AppendTicket.Accepted(
                List.of(new AppendResult.Appended(40, 41, 0), new AppendResult.Appended(42, 44, 0)),
                acknowledged);
    }

    private static AppendTicket accepted() {
        return accepted(CompletableFuture.completedFuture(Optional.empty()));
    }

    @Test
    void continuesTheTraceOfTheProducerUntilTheRecordsAreAcknowledged() {
        CompletableFuture<Optional<LogFailure>> acknowledged = new CompletableFuture<>();
        long began = Clock.SYSTEM.nanoTime() - TimeUnit.SECONDS.toNanos(7);
        traces(0).appended(new TraceContext(SAMPLED, ""), began, PARTITION, accepted(acknowledged));
        assertThat(exported.getFinishedSpanItems()).isEmpty();
        acknowledged.complete(Optional.empty());

        assertThat(exported.getFinishedSpanItems())
                .extracting(SpanData::getName)
                .containsExactly("commit orders", "append orders");
        SpanData commit = exported.getFinishedSpanItems().get(0);
        SpanData append = exported.getFinishedSpanItems().get(1);
        assertThat(append.getTraceId()).isEqualTo(TRACE);
        assertThat(append.getParentSpanId()).isEqualTo(CLIENT);
        assertThat(append.getKind()).isEqualTo(SpanKind.SERVER);
        assertThat(append.getAttributes().asMap())
                .containsEntry(AttributeKey.stringKey("messaging.system"), "taffrail")
                .containsEntry(AttributeKey.stringKey("messaging.operation.name"), "append")
                .containsEntry(AttributeKey.stringKey("messaging.destination.name"), "orders")
                .containsEntry(AttributeKey.stringKey("messaging.destination.partition.id"), "2")
                .containsEntry(AttributeKey.longKey("messaging.batch.message_count"), 5L)
                .containsEntry(AttributeKey.longKey("taffrail.offset"), 40L);
        assertThat(append.getEndEpochNanos() - append.getStartEpochNanos())
                .isBetween(TimeUnit.SECONDS.toNanos(7), TimeUnit.SECONDS.toNanos(60));
        assertThat(commit.getParentSpanId()).isEqualTo(append.getSpanId());
        assertThat(commit.getStartEpochNanos())
                .isGreaterThan(append.getStartEpochNanos() + TimeUnit.SECONDS.toNanos(6));
    }

    @ParameterizedTest
    @CsvSource({
        "'', /v1/traces",
        "/otel/, /otel/v1/traces",
        "/v1/traces, /v1/traces",
        "/v1/traces/, /v1/traces",
        "?tenant=a, /v1/traces?tenant=a"
    })
    void addsThePathOfTracesOnce(String given, String expected) {
        assertThat(OtlpTraces.address(URI.create("http://otel:4318" + given)))
                .isEqualTo("http://otel:4318" + expected);
    }

    @Test
    void keepsWholeEntriesOfALongStateThroughAForwardingBroker() {
        String value = "v".repeat(200);
        TraceContext sent = new TraceContext(SAMPLED, "a=%1$s,b=%1$s,c=%1$s".formatted(value));

        traces(0).fetched(TraceContext.of(sent.toHeaders()), 0, PARTITION, 7, 1, 1);

        assertThat(exported.getFinishedSpanItems().get(0).getSpanContext().getTraceState().asMap())
                .isEqualTo(Map.of("a", value, "b", value));
    }

    @Test
    void saysWhyRecordsWereNotStored() {
        LogFailure failure = LogFailure.of(LogError.NOT_ENOUGH_REPLICAS, "1 of 2");
        traces(1)
                .appended(
                        new TraceContext("", ""),
                        0,
                        PARTITION,
                        new AppendTicket.Refused(failure, 0));
        SpanData append = exported.getFinishedSpanItems().get(0);
        assertThat(append.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        assertThat(append.getStatus().getDescription()).isEqualTo("1 of 2");
        assertThat(append.getAttributes().get(AttributeKey.stringKey("error.type")))
                .isEqualTo("NOT_ENOUGH_REPLICAS");
    }

    @Test
    void followsTheDecisionOfTheClientAndElseTheRatio() {
        traces(1).appended(new TraceContext(NOT_SAMPLED, ""), 0, PARTITION, accepted());
        traces(0).appended(new TraceContext("", ""), 0, PARTITION, accepted());
        traces(0).appended(TraceContext.NONE, 0, PARTITION, accepted());
        traces(0).appended(new TraceContext("not a trace context", ""), 0, PARTITION, accepted());
        traces(0).fetched(TraceContext.NONE, 0, PARTITION, 7, 1, 1);
        assertThat(exported.getFinishedSpanItems()).isEmpty();

        traces(1).fetched(TraceContext.NONE, 0, PARTITION, 7, 3, 900);
        SpanData fetch = exported.getFinishedSpanItems().get(0);
        assertThat(fetch.getName()).isEqualTo("fetch orders");
        assertThat(fetch.getParentSpanContext().isValid()).isFalse();
        assertThat(fetch.getAttributes().asMap())
                .containsEntry(AttributeKey.longKey("taffrail.offset"), 7L)
                .containsEntry(AttributeKey.longKey("messaging.batch.message_count"), 3L)
                .containsEntry(AttributeKey.longKey("messaging.message.body.size"), 900L);
    }

    @Test
    void logsOnceThatTheCollectorIsAwayAndOnceThatItIsBack() {
        Queue<CompletableResultCode> results =
                new ArrayDeque<>(
                        List.of(
                                CompletableResultCode.ofSuccess(),
                                CompletableResultCode.ofExceptionalFailure(
                                        new IllegalStateException("refused")),
                                CompletableResultCode.ofFailure(),
                                CompletableResultCode.ofSuccess(),
                                CompletableResultCode.ofSuccess()));
        SpanExporter unreliable =
                new SpanExporter() {
                    @Override
                    public CompletableResultCode export(Collection<SpanData> spans) {
                        return results.remove();
                    }

                    @Override
                    public CompletableResultCode flush() {
                        return CompletableResultCode.ofSuccess();
                    }

                    @Override
                    public CompletableResultCode shutdown() {
                        return CompletableResultCode.ofSuccess();
                    }
                };
        ReportingExporter exporter = new ReportingExporter(unreliable, "http://otel");
        Logger logger = (Logger) LoggerFactory.getLogger(ReportingExporter.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.setLevel(ch.qos.logback.classic.Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(log);
        while (!results.isEmpty()) {
            exporter.export(List.of());
        }
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "http://otel accepts no traces: java.lang.IllegalStateException: refused."
                                + " They are lost until it does; requests are not affected",
                        "http://otel accepts traces again");
    }
}
