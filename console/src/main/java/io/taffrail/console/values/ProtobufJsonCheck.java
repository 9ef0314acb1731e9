// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.TypeRegistry;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Checks JSON against a protobuf message type before it is parsed. Protobuf's parser for Java
 * guesses where those of other languages refuse: it takes 30 February for a day in March, and a
 * list for its only item. All other mistakes are left to that parser.
 */
record ProtobufJsonCheck(TypeRegistry types) {
    private static final Pattern TIMESTAMP =
            Pattern.compile(
                    "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?(Z|[+-]\\d\\d:\\d\\d)");
    private static final Pattern DURATION = Pattern.compile("-?\\d+(\\.\\d{1,9})?s");
    private static final Pattern NEGATIVE_ZERO = Pattern.compile("-0(\\.0+)?");

    /** Types whose JSON is not an object with their fields. */
    private static final Pattern SPECIAL =
            Pattern.compile(
                    "google\\.protobuf\\.(Any|Timestamp|Duration|FieldMask|Struct|(List|Bool|Bytes|String|Float|Double|U?Int32|U?Int64)?Value)");

    /** Returns the JSON for protobuf's parser. It may change the argument. */
    JsonTree message(Descriptor type, JsonTree json) throws PayloadFormatException {
        if (!SPECIAL.matcher(type.getFullName()).matches()) {
            fields(type, json);
            return json;
        }
        switch (type.getName()) {
            case "Any" -> any(json);
            case "Timestamp" ->
                    require(isTimestamp(json.text()), json, "a time such as 2026-12-31T10:00:00Z");
            case "Duration" ->
                    require(
                            DURATION.matcher(json.text()).matches(),
                            json,
                            "a duration such as 1.5s");
            case "FieldMask" ->
                    require(json.token() == JsonToken.VALUE_STRING, json, "a string of paths");
            case "Struct", "ListValue", "Value" -> {}
            default -> {
                return single(type.findFieldByNumber(1), json);
            }
        }
        return json;
    }

    private void fields(Descriptor type, JsonTree json) throws PayloadFormatException {
        for (FieldDescriptor field : type.getFields()) {
            for (String name : new HashSet<>(List.of(field.getName(), field.getJsonName()))) {
                JsonTree value = json.members().get(name);
                if (value != null) {
                    json.members()
                            .put(
                                    name,
                                    field.isRepeated()
                                            ? repeated(field, value)
                                            : single(field, value));
                }
            }
        }
    }

    private JsonTree repeated(FieldDescriptor field, JsonTree json) throws PayloadFormatException {
        if (field.isMapField()) {
            for (var entry : json.members().entrySet()) {
                entry.setValue(
                        single(field.getMessageType().findFieldByName("value"), entry.getValue()));
            }
        } else {
            for (int i = 0; i < json.items().size(); i++) {
                json.items().set(i, single(field, json.items().get(i)));
            }
        }
        return json;
    }

    private JsonTree single(FieldDescriptor field, JsonTree json) throws PayloadFormatException {
        JsonToken token = json.token();
        if (token == JsonToken.VALUE_NULL) {
            return json;
        }
        switch (field.getJavaType()) {
            case MESSAGE -> {
                return message(field.getMessageType(), json);
            }
            case STRING, BYTE_STRING ->
                    require(
                            token == JsonToken.VALUE_STRING,
                            json,
                            "a string for " + field.getName());
            default ->
                    require(token.isScalarValue(), json, "a single value for " + field.getName());
        }
        // The parser goes through BigDecimal, which keeps the sign only for a number that rounds to
        // zero.
        return field.getType() == FieldDescriptor.Type.DOUBLE
                        && NEGATIVE_ZERO.matcher(json.text()).matches()
                ? new JsonTree(token, "-1e-400", Map.of(), List.of())
                : json;
    }

    private void any(JsonTree json) throws PayloadFormatException {
        String url = json.members().containsKey("@type") ? json.members().get("@type").text() : "";
        Descriptor type = types.find(url.substring(url.lastIndexOf('/') + 1));
        if (type == null) {
            require(
                    json.members().isEmpty(),
                    json.members().getOrDefault("@type", json),
                    "an @type of the descriptor set");
        } else if (!SPECIAL.matcher(type.getFullName()).matches()) {
            fields(type, json);
        } else if (json.members().keySet().equals(Set.of("@type", "value"))) {
            json.members().put("value", message(type, json.members().get("value")));
        } else {
            throw new PayloadFormatException(
                    "an Any with a "
                            + type.getName()
                            + " has the fields @type and value, but not "
                            + json.members().keySet());
        }
    }

    private static boolean isTimestamp(String text) {
        try {
            return TIMESTAMP.matcher(text).matches() && OffsetDateTime.parse(text).getYear() > 0;
        } catch (DateTimeException e) {
            return false;
        }
    }

    private static void require(boolean fits, JsonTree json, String expected)
            throws PayloadFormatException {
        if (!fits) {
            throw new PayloadFormatException(
                    "expected "
                            + expected
                            + ", found "
                            + json.text()
                            + (json.token().isStructStart() ? "..." : ""));
        }
    }
}
