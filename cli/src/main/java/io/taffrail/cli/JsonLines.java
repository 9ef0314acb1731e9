// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Writer of JSON for programs, one object per line. As in protobuf's JSON, 64-bit numbers are
 * strings, because many parsers would round them. Names are those of the {@code .proto} files.
 */
public final class JsonLines implements Closeable {
    private static final JsonFactory JSON = new JsonFactory();

    private final OutputStream out;
    private final JsonGenerator json;

    /** Creates a writer to {@code out} with a buffer. */
    public JsonLines(OutputStream out) throws IOException {
        this.out = out;
        this.json = JSON.createGenerator(out);
        json.disable(JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM);
        json.setRootValueSeparator(null);
        json.setCharacterEscapes(new JsonEscapes());
    }

    /** Writer of an object's fields. */
    public interface Fields {
        void writeTo(JsonGenerator json) throws IOException;
    }

    /** Prints one object as a line. */
    public static void print(OutputStream out, Fields fields) throws IOException {
        try (JsonLines lines = new JsonLines(out)) {
            lines.line(fields);
        }
    }

    /** Writes one object as a line. */
    public void line(Fields fields) throws IOException {
        json.writeStartObject();
        fields.writeTo(json);
        json.writeEndObject();
        json.writeRaw('\n');
    }

    /** Writes a 64-bit number as a string. */
    public static void int64(JsonGenerator json, String name, long value) throws IOException {
        json.writeStringField(name, Long.toString(value));
    }

    /** Passes buffered data to the stream, which may buffer it too. */
    public void drain() throws IOException {
        json.flush();
    }

    /** Writes buffered data and leaves the stream open. */
    @Override
    public void close() throws IOException {
        json.flush();
        out.flush();
    }
}
