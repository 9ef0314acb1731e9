// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.trace;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.common.Clock;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.logstore.AppendResult;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Sender of spans to an OpenTelemetry collector. Spans wait in a queue of limited size. If the
 * collector is slow or away, further spans are dropped, and requests are not delayed. The names and
 * attributes of the spans are documented in {@code docs/reference/traces.md}.
 */
public final class OtlpTraces implements RequestTraces {
    private static final AttributeKey<String> SYSTEM = AttributeKey.stringKey("messaging.system");
    private static final AttributeKey<String> OPERATION =
            AttributeKey.stringKey("messaging.operation.name");
    private static final AttributeKey<String> TOPIC =
            AttributeKey.stringKey("messaging.destination.name");
    private static final AttributeKey<String> PARTITION =
            AttributeKey.stringKey("messaging.destination.partition.id");
    private static final AttributeKey<Long> RECORDS =
            AttributeKey.longKey("messaging.batch.message_count");
    private static final AttributeKey<Long> BYTES =
            AttributeKey.longKey("messaging.message.body.size");
    private static final AttributeKey<Long> OFFSET = AttributeKey.longKey("taffrail.offset");
    private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");

    private static final TextMapGetter<TraceContext> FIELD =
            (trace, key) ->
                    switch (key) {
                        case "traceparent" -> trace.parent();
                        case "tracestate" -> trace.state();
                        default -> null;
                    };

    private static final W3CTraceContextPropagator PARENT = W3CTraceContextPropagator.getInstance();
    private static final Clock CLOCK = Clock.getDefault();

    private final SdkTracerProvider provider;
    private final Tracer tracer;

    /**
     * Creates a recorder.
     *
     * @param ratio part of the requests without a trace context that are recorded, 0 to 1. For the
     *     others, the client has decided
     */
    OtlpTraces(Resource node, double ratio, SpanProcessor processor) {
        this.provider =
                SdkTracerProvider.builder()
                        .setResource(Resource.getDefault().merge(node))
                        .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased(ratio)))
                        .addSpanProcessor(processor)
                        .build();
        this.tracer = provider.get("io.taffrail.broker");
    }

    /**
     * Starts to send spans to a collector.
     *
     * @param collector base address for OTLP over HTTP
     */
    public static OtlpTraces start(URI collector, double ratio, int nodeId, String version) {
        Resource node =
                Resource.builder()
                        .put("service.name", "taffrail")
                        .put("service.version", version)
                        .put("service.instance.id", Integer.toString(nodeId))
                        .build();
        String address = address(collector);
        OtlpHttpSpanExporter exporter = OtlpHttpSpanExporter.builder().setEndpoint(address).build();
        return new OtlpTraces(
                node,
                ratio,
                BatchSpanProcessor.builder(new ReportingExporter(exporter, address))
                        .setScheduleDelay(Duration.ofSeconds(1))
                        .build());
    }

    /** Returns the address to which spans are sent. The operator may have written its path too. */
    static String address(URI collector) {
        String base = collector.getRawPath().replaceFirst("(/v1/traces)?/*$", "");
        String query = collector.getRawQuery() == null ? "" : "?" + collector.getRawQuery();
        return collector.getScheme()
                + "://"
                + collector.getRawAuthority()
                + base
                + "/v1/traces"
                + query;
    }

    @Override
    public boolean isOn() {
        return true;
    }

    @Override
    public void appended(
            TraceContext trace, long beganNanos, TopicPartition partition, AppendTicket ticket) {
        Span append = start("append", trace, beganNanos, partition);
        if (!append.isRecording()) {
            return;
        }
        if (ticket instanceof AppendTicket.Refused refused) {
            end(append, Optional.of(refused.failure()));
            return;
        }
        AppendTicket.Accepted accepted = (AppendTicket.Accepted) ticket;
        describe(append, accepted.results());
        Span commit =
                tracer.spanBuilder("commit " + partition.topic())
                        .setParent(Context.root().with(append))
                        .startSpan();
        var _ =
                accepted.acknowledged()
                        .thenAccept(failure -> {
                            end(commit, failure);
                            end(append, failure);
                        });
    }

    private static void describe(Span append, List<AppendResult> results) {
        long records = 0;
        for (AppendResult result : results) {
            if (result instanceof AppendResult.Appended appended) {
                if (records == 0) {
                    append.setAttribute(OFFSET, appended.baseOffset());
                }
                records += appended.endOffset() - appended.baseOffset();
            }
        }
        append.setAttribute(RECORDS, records);
    }

    private static void end(Span span, Optional<LogFailure> failure) {
        if (failure.isPresent()) {
            span.setAttribute(ERROR, failure.get().error().name());
            span.setStatus(StatusCode.ERROR, failure.get().message());
        }
        span.end();
    }

    @Override
    public void fetched(
            TraceContext trace,
            long beganNanos,
            TopicPartition partition,
            long fromOffset,
            long records,
            long bytes) {
        Span fetch = start("fetch", trace, beganNanos, partition);
        if (fetch.isRecording()) {
            fetch.setAttribute(OFFSET, fromOffset);
            fetch.setAttribute(RECORDS, records);
            fetch.setAttribute(BYTES, bytes);
            fetch.end();
        }
    }

    private Span start(
            String operation, TraceContext trace, long beganNanos, TopicPartition partition) {
        long beganWallNanos = CLOCK.now() - (CLOCK.nanoTime() - beganNanos);
        return tracer.spanBuilder(operation + " " + partition.topic())
                .setSpanKind(SpanKind.SERVER)
                .setParent(PARENT.extract(Context.root(), trace, FIELD))
                .setStartTimestamp(beganWallNanos, TimeUnit.NANOSECONDS)
                .setAttribute(SYSTEM, "taffrail")
                .setAttribute(OPERATION, operation)
                .setAttribute(TOPIC, partition.topic())
                .setAttribute(PARTITION, Integer.toString(partition.partition()))
                .startSpan();
    }

    @Override
    public void close() {
        provider.shutdown().join(1, TimeUnit.SECONDS);
    }
}
