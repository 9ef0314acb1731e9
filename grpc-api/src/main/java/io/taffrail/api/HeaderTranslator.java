// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.Header;
import io.taffrail.model.batch.RecordHeader;
import java.util.ArrayList;
import java.util.List;

/** Translator of record headers. Keeps their order. */
public final class HeaderTranslator {
    private HeaderTranslator() {}

    /**
     * Reads headers without copying their values.
     *
     * @throws IllegalArgumentException if a header has both {@code null_value} and a value
     */
    public static List<RecordHeader> toModel(List<Header> headers) {
        if (headers.isEmpty()) {
            return List.of();
        }
        List<RecordHeader> translated = new ArrayList<>(headers.size());
        for (Header header : headers) {
            translated.add(toModel(header));
        }
        return translated;
    }

    private static RecordHeader toModel(Header header) {
        if (!header.getNullValue()) {
            return new RecordHeader(header.getKey(), header.getValue().asReadOnlyByteBuffer());
        }
        if (!header.getValue().isEmpty()) {
            throw new IllegalArgumentException(
                    "a header has null_value, but its value is not empty");
        }
        return RecordHeader.withoutValue(header.getKey());
    }

    /** Returns headers with copied values. */
    public static List<Header> toProto(List<RecordHeader> headers) {
        if (headers.isEmpty()) {
            return List.of();
        }
        List<Header> translated = new ArrayList<>(headers.size());
        for (RecordHeader header : headers) {
            translated.add(
                    Header.newBuilder()
                            .setKey(header.key())
                            .setValue(ByteString.copyFrom(header.value()))
                            .setNullValue(!header.hasValue())
                            .build());
        }
        return translated;
    }
}
