// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.taffrail.console.values.WireReader.Field;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Prints a protobuf message without its schema, as JSON whose keys are the field numbers. The wire
 * format does not say whether bytes are a text or a nested message, so that is a guess. An instance
 * serves one value.
 */
final class SchemalessProtobufPrinter {
    /** Largest number that all readers of JSON keep exactly. */
    private static final long MAX_EXACT = 1L << 53;

    private final WireReader wire = new WireReader();
    private final JsonGenerator json;

    private SchemalessProtobufPrinter(JsonGenerator json) {
        this.json = json;
    }

    static String toJson(byte[] bytes) throws PayloadFormatException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JsonLayout.FACTORY.createGenerator(text)) {
            SchemalessProtobufPrinter writer = new SchemalessProtobufPrinter(json);
            writer.writeMessage(writer.wire.read(UnsafeByteOperations.unsafeWrap(bytes), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private void writeMessage(List<Field> fields, int depth)
            throws IOException, PayloadFormatException {
        json.writeStartObject();
        for (List<Field> same :
                fields.stream()
                        .collect(
                                Collectors.groupingBy(
                                        Field::number, TreeMap::new, Collectors.toList()))
                        .values()) {
            json.writeFieldId(same.get(0).number());
            if (same.size() == 1) {
                write(same.get(0), depth);
                continue;
            }
            json.writeStartArray();
            for (Field field : same) {
                write(field, depth);
            }
            json.writeEndArray();
        }
        json.writeEndObject();
    }

    private void write(Field field, int depth) throws IOException, PayloadFormatException {
        switch (field.type()) {
            case WireFormat.WIRETYPE_VARINT -> writeInteger(field.bits());
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> writeBytes(field.bytes(), depth + 1);
            default -> writeFixed(field);
        }
    }

    private void writeInteger(long number) throws IOException {
        if (number >= -MAX_EXACT && number <= MAX_EXACT) {
            json.writeNumber(number);
        } else {
            json.writeString(Long.toString(number));
        }
    }

    private void writeFixed(Field field) throws IOException {
        json.writeStartObject();
        if (field.type() == WireFormat.WIRETYPE_FIXED32) {
            json.writeNumberField("float", Float.intBitsToFloat((int) field.bits()));
        } else {
            json.writeNumberField("double", Double.longBitsToDouble(field.bits()));
        }
        json.writeFieldName("integer");
        writeInteger(field.bits());
        json.writeEndObject();
    }

    private void writeBytes(ByteString bytes, int depth)
            throws IOException, PayloadFormatException {
        Optional<List<Field>> nested =
                TextGuess.mayBeMessage(bytes) ? asMessage(bytes, depth) : Optional.empty();
        if (nested.isPresent()) {
            writeMessage(nested.get(), depth);
        } else if (TextGuess.isText(bytes)) {
            json.writeString(bytes.toStringUtf8());
        } else {
            json.writeStartObject();
            json.writeStringField("hex", HexFormat.of().formatHex(bytes.toByteArray()));
            json.writeEndObject();
        }
    }

    private Optional<List<Field>> asMessage(ByteString bytes, int depth)
            throws PayloadFormatException {
        try {
            return Optional.of(wire.read(bytes, depth));
        } catch (PayloadFormatException e) {
            wire.requireRoom();
            return Optional.empty();
        }
    }
}
