// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.RecordHeader;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Producer for applications that use OpenTelemetry. Records a span for each record, from {@link
 * #send} until the acknowledgement. The headers of the record get the span's context, so that
 * brokers and consumers can continue the trace.
 */
public final class TracedProducer implements Producer {
    private static final AttributeKey<String> SYSTEM = AttributeKey.stringKey("messaging.system");
    private static final AttributeKey<String> OPERATION =
            AttributeKey.stringKey("messaging.operation.name");
    private static final AttributeKey<String> OPERATION_TYPE =
            AttributeKey.stringKey("messaging.operation.type");
    private static final AttributeKey<String> TOPIC =
            AttributeKey.stringKey("messaging.destination.name");
    private static final AttributeKey<String> PARTITION =
            AttributeKey.stringKey("messaging.destination.partition.id");
    private static final AttributeKey<Long> OFFSET = AttributeKey.longKey("taffrail.offset");
    private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");

    private final Producer producer;
    private final Tracer tracer;
    private final TextMapPropagator propagator;

    TracedProducer(Producer producer, OpenTelemetry telemetry) {
        this.producer = producer;
        this.tracer = telemetry.getTracer("io.taffrail.client");
        this.propagator = telemetry.getPropagators().getTextMapPropagator();
    }

    /**
     * Adds traces to a producer if the application uses OpenTelemetry: if an agent is attached, or
     * the application has set {@link GlobalOpenTelemetry}.
     */
    public static Producer traced(Producer producer) {
        return isGlobalSet() ? new TracedProducer(producer, GlobalOpenTelemetry.get()) : producer;
    }

    /**
     * Does not call {@code get}, because that sets a no-op instance which the application cannot
     * replace.
     */
    private static boolean isGlobalSet() {
        try {
            return GlobalOpenTelemetry.isSet();
        } catch (NoSuchMethodError e) {
            return isGlobalSetInOlderApi();
        }
    }

    /** Reads the field behind {@code isSet}, which the API lacks before version 1.57. */
    private static boolean isGlobalSetInOlderApi() {
        try {
            Field global = GlobalOpenTelemetry.class.getDeclaredField("globalOpenTelemetry");
            return global.trySetAccessible() && global.get(null) != null;
        } catch (ReflectiveOperationException e) {
            return false;
        }
    }

    @Override
    public CompletableFuture<RecordMetadata> send(ProducerRecord record) {
        Span span =
                tracer.spanBuilder("send " + record.topic())
                        .setSpanKind(SpanKind.PRODUCER)
                        .setAttribute(SYSTEM, "taffrail")
                        .setAttribute(OPERATION, "send")
                        .setAttribute(OPERATION_TYPE, "send")
                        .setAttribute(TOPIC, record.topic())
                        .startSpan();
        try {
            List<RecordHeader> headers = new ArrayList<>(record.headers());
            propagator.inject(Context.current().with(span), headers, TracedProducer::set);
            CompletableFuture<RecordMetadata> sent = producer.send(record.withHeaders(headers));
            var unused = sent.whenComplete((where, failure) -> end(span, where, failure));
            return sent;
        } catch (RuntimeException | Error e) {
            end(span, null, e);
            throw e;
        }
    }

    /** Replaces a header, because the record may be a copy of one that was consumed. */
    private static void set(List<RecordHeader> headers, String key, String value) {
        headers.removeIf(header -> header.key().equals(key));
        headers.add(RecordHeader.of(key, value.getBytes(UTF_8)));
    }

    private static void end(Span span, RecordMetadata where, Throwable failure) {
        if (failure != null) {
            span.setStatus(StatusCode.ERROR, String.valueOf(failure.getMessage()));
            span.setAttribute(
                    ERROR,
                    failure instanceof TaffrailException refused
                            ? refused.reason().map(LogError::name).orElse(refused.code())
                            : failure.getClass().getName());
        } else {
            span.setAttribute(PARTITION, Integer.toString(where.partition().partition()));
            where.offset().ifPresent(offset -> span.setAttribute(OFFSET, offset));
        }
        span.end();
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public Optional<TaffrailException> lastFailure() {
        return producer.lastFailure();
    }

    @Override
    public int partitionCount(String topic) {
        return producer.partitionCount(topic);
    }

    @Override
    public void close(Duration timeout) {
        producer.close(timeout);
    }

    @Override
    public void close() {
        producer.close();
    }
}
