// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.taffrail.model.batch.RecordHeader;
import java.util.List;

/** Reader of the OpenTelemetry context in the headers of a record. */
public final class RecordTraces {
    private RecordTraces() {}

    /**
     * Returns the context in which a record was sent, from its headers {@code traceparent} and
     * {@code tracestate}. Without them, returns the root context.
     */
    public static Context contextOf(ConsumerRecord record) {
        return W3CTraceContextPropagator.getInstance()
                .extract(Context.root(), record.headers(), new Headers());
    }

    private static final class Headers implements TextMapGetter<List<RecordHeader>> {
        @Override
        @SuppressWarnings("deprecation") // older versions of the API require it
        public List<String> keys(List<RecordHeader> headers) {
            return headers.stream().map(RecordHeader::key).toList();
        }

        @Override
        public String get(List<RecordHeader> headers, String key) {
            return headers.stream()
                    .filter(header -> header.key().equals(key))
                    .findFirst()
                    .map(header -> UTF_8.decode(header.value()).toString())
                    .orElse(null);
        }
    }
}
