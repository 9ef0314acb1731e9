// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** Values in the schema of the chart, with a line for each type and constant that they accept. */
final class ChartValues {
    static final String SCHEMA = "deploy/helm/taffrail/values.schema.json";

    private final JsonNode root;
    private final SortedSet<String> lines = new TreeSet<>();

    private ChartValues(JsonNode root) {
        this.root = root;
    }

    static SortedSet<String> of(String schema) throws IOException {
        ChartValues values = new ChartValues(new ObjectMapper().readTree(schema));
        values.add("Values", values.root);
        return values.lines;
    }

    private void add(String path, JsonNode schema) {
        if (schema.has("$ref")) {
            add(path, root.at(schema.get("$ref").asText().substring("#".length())));
        }
        schema.path("allOf").forEach(part -> add(path, part));
        JsonNode type = schema.path("type");
        for (JsonNode each : type.isTextual() ? List.of(type) : type) {
            lines.add(path + ": " + each.asText());
        }
        schema.path("enum").forEach(constant -> lines.add(path + " = " + constant));
        for (var field : schema.path("properties").properties()) {
            add(path + "." + field.getKey(), field.getValue());
        }
        if (schema.has("items")) {
            add(path + "[]", schema.get("items"));
        }
        if (schema.has("additionalProperties")) {
            add(path + ".*", schema.get("additionalProperties"));
        }
    }
}
