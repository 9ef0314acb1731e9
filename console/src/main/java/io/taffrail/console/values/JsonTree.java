// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds parsed JSON as a tree, so that it can be checked before it becomes a protobuf message.
 * Numbers keep the digits with which they were written.
 *
 * @param token first token
 * @param members values of an object
 * @param items values of an array
 */
record JsonTree(JsonToken token, String text, Map<String, JsonTree> members, List<JsonTree> items) {
    /**
     * Reads one value. Refuses what protobuf's parser would drop in silence, such as a second one
     * or a repeated key.
     */
    static JsonTree parse(String text) throws IOException, PayloadFormatException {
        try (JsonParser json =
                JsonLayout.FACTORY
                        .createParser(text)
                        .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)) {
            if (json.nextToken() == null) {
                throw new PayloadFormatException("it is empty");
            }
            JsonTree tree = read(json, new AtomicInteger());
            if (json.nextToken() != null) {
                throw new PayloadFormatException("more follows after its end");
            }
            return tree;
        }
    }

    private static JsonTree read(JsonParser json, AtomicInteger values)
            throws IOException, PayloadFormatException {
        if (values.getAndIncrement() > WireReader.MAX_FIELDS) {
            throw new PayloadFormatException("it has more than 100,000 fields");
        }
        JsonTree tree =
                new JsonTree(
                        json.currentToken(),
                        textOf(json),
                        new LinkedHashMap<>(),
                        new ArrayList<>());
        while (tree.token.isStructStart() && !json.nextToken().isStructEnd()) {
            if (tree.token == JsonToken.START_ARRAY) {
                tree.items.add(read(json, values));
            } else {
                String name = textOf(json);
                json.nextToken();
                tree.members.put(name, read(json, values));
            }
        }
        return tree;
    }

    private static String textOf(JsonParser json) throws IOException, PayloadFormatException {
        if (!UTF_8.newEncoder().canEncode(json.getText())) {
            throw new PayloadFormatException("it has half of a surrogate pair");
        }
        return json.getText();
    }

    void writeTo(JsonGenerator json) throws IOException {
        switch (token) {
            case START_OBJECT -> {
                json.writeStartObject();
                for (var member : members.entrySet()) {
                    json.writeFieldName(member.getKey());
                    member.getValue().writeTo(json);
                }
                json.writeEndObject();
            }
            case START_ARRAY -> {
                json.writeStartArray();
                for (JsonTree item : items) {
                    item.writeTo(json);
                }
                json.writeEndArray();
            }
            case VALUE_STRING -> json.writeString(text);
            default -> json.writeRawValue(text);
        }
    }
}
