// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.Metadata;
import io.taffrail.model.batch.RecordHeader;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * W3C trace context in the headers of a record.
 *
 * @param parent value of {@code traceparent}
 * @param state value of {@code tracestate}, or empty
 */
public record TraceHeader(String parent, String state) {
    /** Length of {@code traceparent}, which is ASCII text. */
    private static final int LENGTH = 55;

    /** Version 00, trace, span, and flags with the lowest bit set. */
    private static final Pattern SAMPLED =
            Pattern.compile("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f][13579bdf]");

    /** Characters that gRPC metadata may have. A record's header may have any. */
    private static final Pattern PRINTABLE = Pattern.compile("[ -~]+");

    private static final Metadata.Key<String> PARENT =
            Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> STATE =
            Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER);

    /** Returns the trace context of a record, or null if the record is not traced. */
    public static TraceHeader sampled(List<RecordHeader> headers) {
        for (RecordHeader header : headers) {
            if (header.key().equals("traceparent") && header.value().remaining() == LENGTH) {
                String context = US_ASCII.decode(header.value()).toString();
                return SAMPLED.matcher(context).matches()
                        ? new TraceHeader(context, stateIn(headers))
                        : null;
            }
        }
        return null;
    }

    /** Returns the context as the metadata of a unary call. */
    public Metadata toMetadata() {
        Metadata metadata = new Metadata();
        metadata.put(PARENT, parent);
        if (PRINTABLE.matcher(state).matches()) {
            metadata.put(STATE, state);
        }
        return metadata;
    }

    private static String stateIn(List<RecordHeader> headers) {
        return headers.stream()
                .filter(header -> header.key().equals("tracestate"))
                .map(header -> US_ASCII.decode(header.value()).toString())
                .collect(Collectors.joining(","));
    }
}
