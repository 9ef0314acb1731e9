// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.taffrail.api.v1.ConsumedRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;

/** JSON of the adapters and of the vectors. */
final class Json {
    static final Path VECTORS = Path.of("../..", "clients", "vectors");
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private Json() {}

    /** Returns an object with these names and values. Bytes become base64. */
    static ObjectNode of(Object... namesAndValues) {
        ObjectNode object = MAPPER.createObjectNode();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.set((String) namesAndValues[i], MAPPER.valueToTree(namesAndValues[i + 1]));
        }
        return object;
    }

    static JsonNode parse(String line) {
        try {
            return MAPPER.readTree(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static JsonNode vectors(String name) throws IOException {
        return parse(Files.readString(VECTORS.resolve(name)));
    }

    /** Returns the bytes of base64, or null if the value is null or missing. */
    static byte[] bytes(JsonNode value) {
        return value.isTextual() ? Base64.getDecoder().decode(value.asText()) : null;
    }

    /** Returns a record as adapters report it. */
    static JsonNode reported(int partition, ConsumedRecord record) {
        ObjectNode json =
                of(
                        "partition",
                        partition,
                        "offset",
                        record.getOffset(),
                        "key",
                        record.hasKey() ? record.getKey().toByteArray() : null,
                        "value",
                        record.hasValue() ? record.getValue().toByteArray() : null,
                        "headers",
                        record.getHeadersList().stream()
                                .map(each -> List.of(each.getKey(), each.getValue().toByteArray()))
                                .toList(),
                        "timestampMs",
                        record.getTimestampMs());
        return parse(json.toString()); // with the types of numbers that parsing gives
    }
}
