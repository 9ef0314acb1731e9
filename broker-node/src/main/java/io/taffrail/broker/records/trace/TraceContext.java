// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.trace;

import io.grpc.Metadata;
import io.taffrail.api.v1.ProduceRequest;

/**
 * W3C trace context of a request, as the client sent it. A part that it did not send is empty.
 *
 * @param parent value of {@code traceparent}
 * @param state value of {@code tracestate}
 */
public record TraceContext(String parent, String state) {
    /** Context of a request that belongs to no trace. */
    public static final TraceContext NONE = new TraceContext("", "");

    /**
     * Length that W3C Trace Context, 3.3.1.5, asks to pass on. Each queued span holds its state.
     */
    private static final int MAX_STATE_LENGTH = 512;

    private static final Metadata.Key<String> PARENT =
            Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> STATE =
            Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER);

    /** Drops the last entries of a state that is too long. */
    public TraceContext {
        if (state.length() > MAX_STATE_LENGTH) {
            state = state.substring(0, Math.max(0, state.lastIndexOf(',', MAX_STATE_LENGTH)));
        }
    }

    /** Returns the context of a unary call. Its state may be split over several headers. */
    public static TraceContext of(Metadata headers) {
        String parent = headers.get(PARENT);
        Iterable<String> state = headers.getAll(STATE);
        return parent == null
                ? NONE
                : new TraceContext(parent, state == null ? "" : String.join(",", state));
    }

    public static TraceContext of(ProduceRequest request) {
        return request.getTraceparent().isEmpty()
                ? NONE
                : new TraceContext(request.getTraceparent(), request.getTracestate());
    }

    /** Returns the metadata for a forwarded call. */
    public Metadata toHeaders() {
        Metadata headers = new Metadata();
        headers.put(PARENT, parent);
        if (!state.isEmpty()) {
            headers.put(STATE, state);
        }
        return headers;
    }
}
