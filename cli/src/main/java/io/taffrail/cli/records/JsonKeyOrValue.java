// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.taffrail.cli.records.JsonRecordReader.InvalidRecordException;
import io.taffrail.console.values.JsonLayout;
import io.taffrail.console.values.MessageType;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Collects the JSON fields that describe a record's key or value while {@link JsonRecordReader}
 * reads them, and turns them into the bytes to store. The fields may come in any order.
 */
final class JsonKeyOrValue {
    private static final Pattern HEX = Pattern.compile("[0-9a-f]{8,}");

    private final String name;
    private final Optional<MessageType> type;
    private byte[] bytes;
    private String text;

    /** JSON that is no string and has no message type. */
    private byte[] otherJson;

    /** Bytes from which {@code consume} has made the JSON. */
    private byte[] original;

    private String form = "";

    JsonKeyOrValue(String name, Optional<MessageType> type) {
        this.name = name;
        this.type = type;
    }

    void setBytes(byte[] given) {
        bytes = given;
    }

    void setOriginal(byte[] given) {
        original = given;
    }

    void readJson(JsonParser json) throws IOException {
        if (type.isPresent()) {
            bytes = RecordTypes.encode(name, type, copyOfValue(json));
        } else if (json.hasToken(JsonToken.VALUE_STRING)) {
            text = json.getText();
        } else {
            otherJson = copyOfValue(json);
        }
    }

    void readForm(JsonParser json) throws IOException {
        form = json.getText();
        JsonRecordReader.require(
                form.equals("text") || form.equals("hex"), name + "Form must be text or hex");
    }

    /** Returns a warning if the text may come from an export that has lost its form. */
    Optional<String> doubt() {
        return text != null
                        && form.isEmpty()
                        && text.length() % 2 == 0
                        && HEX.matcher(text).matches()
                ? Optional.of(
                        "%1$sJson looks like hex, but is stored as text. Set %1$sForm to hex or text"
                                .formatted(name))
                : Optional.empty();
    }

    byte[] stored(boolean needsForm) throws IOException {
        if (original != null) {
            JsonRecordReader.require(
                    showsOriginal(),
                    "%1$sJson is not what %1$sBase64 contains, and cannot be converted back to bytes. To store other bytes, replace both with %1$s"
                            .formatted(name));
            return original;
        }
        if (otherJson != null) {
            throw needsType();
        }
        if (text == null) {
            if (!form.isEmpty() && type.isEmpty()) {
                throw new InvalidRecordException("%1$sForm needs %1$sJson".formatted(name));
            }
            return bytes;
        }
        if (form.isEmpty() && needsForm) {
            throw needsType(); // the JSON of some message types is a string
        }
        JsonRecordReader.require(
                StandardCharsets.UTF_8.newEncoder().canEncode(text),
                name + "Json is not valid Unicode");
        return form.equals("hex")
                ? HexFormat.of().parseHex(text)
                : text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns whether nobody has changed the JSON, because that change would be lost. */
    private boolean showsOriginal() throws IOException {
        if (text != null) {
            return text.equals(new String(original, StandardCharsets.UTF_8));
        }
        for (PayloadFormat each : List.of(PayloadFormat.FIELDS, PayloadFormat.INTEGER)) {
            if (new PayloadDecoder(each, Optional.empty()).decode(original)
                    instanceof PayloadDecoder.Json shown) {
                try (JsonParser json = JsonRecordReader.JSON.createParser(shown.text())) {
                    json.nextToken();
                    if (Arrays.equals(copyOfValue(json), otherJson)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private InvalidRecordException needsType() {
        return new InvalidRecordException(
                "%1$sJson needs --descriptors and --%1$s-type, unless it is a string and %1$sForm is text or hex. For an exact copy, consume without --%1$s-form"
                        .formatted(name));
    }

    private static byte[] copyOfValue(JsonParser json) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator copy = JsonRecordReader.JSON.createGenerator(text)) {
            do {
                JsonLayout.copyToken(json, copy);
            } while (!copy.getOutputContext().inRoot() && json.nextToken() != null);
        }
        return text.toByteArray();
    }
}
