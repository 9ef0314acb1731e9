// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static java.nio.charset.StandardCharsets.US_ASCII;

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
record TraceHeader(String parent, String state) {
    /** Length of {@code traceparent}, which is ASCII text. */
    private static final int LENGTH = 55;

    /** Version 00, trace, span, and flags with the lowest bit set. */
    private static final Pattern SAMPLED =
            Pattern.compile("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f][13579bdf]");

    /** Returns the trace context of a record, or null if the record is not traced. */
    static TraceHeader sampled(List<RecordHeader> headers) {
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

    private static String stateIn(List<RecordHeader> headers) {
        return headers.stream()
                .filter(header -> header.key().equals("tracestate"))
                .map(header -> US_ASCII.decode(header.value()).toString())
                .collect(Collectors.joining(","));
    }
}
