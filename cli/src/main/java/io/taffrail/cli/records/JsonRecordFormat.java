// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static io.taffrail.cli.JsonLines.int64;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.base.Utf8;
import io.taffrail.cli.JsonLines;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.console.records.RecordSink;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import io.taffrail.model.batch.RecordHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Writes consumed records as JSON of the message {@code ConsumedRecord}, with topic and partition.
 * Bytes are in base64.
 */
public final class JsonRecordFormat implements RecordFormat {
    private final KeyOrValueFormatter.Both parts;
    private final boolean textHeaders;

    /**
     * Creates the format.
     *
     * @param textHeaders whether a header that is UTF-8 also gets {@code valueJson}. It keeps
     *     {@code value}, which scripts read.
     */
    JsonRecordFormat(KeyOrValueFormatter.Both parts, boolean textHeaders) {
        this.parts = parts;
        this.textHeaders = textHeaders;
    }

    /** Returns a writer of this format for the console's downloads, in which grep finds text. */
    public static RecordSink export(OutputStream out) throws IOException {
        Optional<PayloadDecoder> text =
                Optional.of(new PayloadDecoder(PayloadFormat.TEXT, Optional.empty()));
        return new JsonRecordFormat(KeyOrValueFormatter.Both.of(text, text, _ -> {}), true).to(out)
                ::write;
    }

    @Override
    public Sink to(OutputStream out) throws IOException {
        JsonLines lines = new JsonLines(out);
        return record -> {
            lines.line(json -> fields(json, record));
            lines.drain();
        };
    }

    private void fields(JsonGenerator json, ConsumerRecord record) throws IOException {
        json.writeStringField("topic", record.topic());
        json.writeNumberField("partition", record.partition());
        int64(json, "offset", record.offset());
        json.writeNumberField("leaderEpoch", record.leaderEpoch());
        int64(json, "timestampMs", record.timestampMs());
        int64(json, "appendTimeMs", record.appendTimeMs());
        parts.key().write(json, record);
        parts.value().write(json, record);
        json.writeArrayFieldStart("headers");
        for (RecordHeader header : record.headers()) {
            ByteBuffer value = header.value();
            byte[] bytes = new byte[value.remaining()];
            value.get(bytes);
            json.writeStartObject();
            json.writeStringField("key", header.key());
            json.writeBinaryField("value", bytes);
            if (textHeaders && Utf8.isWellFormed(bytes)) {
                json.writeStringField("valueJson", new String(bytes, StandardCharsets.UTF_8));
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
