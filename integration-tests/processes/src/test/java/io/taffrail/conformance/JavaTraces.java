// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.RecordTraces;
import io.taffrail.model.batch.RecordHeader;
import java.util.List;

/** OpenTelemetry of the {@link JavaAdapter}. */
final class JavaTraces implements OpenTelemetry {
    /** Without a processor, the SDK would create no spans. */
    private final TracerProvider tracers =
            SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.noop()))
                    .build();

    static synchronized void setUp() {
        if (!GlobalOpenTelemetry.isSet()) {
            GlobalOpenTelemetry.set(new JavaTraces());
        }
    }

    /** Returns the context of a {@code traceparent}. An empty text names none. */
    static Context contextOf(String traceparent) {
        List<RecordHeader> headers =
                List.of(RecordHeader.of("traceparent", traceparent.getBytes(UTF_8)));
        return RecordTraces.contextOf(
                new ConsumerRecord(PartitionRef.of("any", 0), 0, 0, 0, 0, null, null, headers));
    }

    @Override
    public TracerProvider getTracerProvider() {
        return tracers;
    }

    @Override
    public ContextPropagators getPropagators() {
        return ContextPropagators.create(W3CTraceContextPropagator.getInstance());
    }
}
