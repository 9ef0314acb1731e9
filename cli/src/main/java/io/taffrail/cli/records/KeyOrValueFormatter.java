// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.common.base.Utf8;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Formats the keys or the values of consumed records as the command's options say. It warns of the
 * first one that does not have the chosen format. For one thread.
 */
final class KeyOrValueFormatter {
    private final String name;
    private final Function<ConsumerRecord, byte[]> source;
    private final Optional<PayloadDecoder> decoder;
    private final Consumer<String> warnings;
    private boolean warned;

    private KeyOrValueFormatter(
            String name,
            Function<ConsumerRecord, byte[]> source,
            Optional<PayloadDecoder> decoder,
            Consumer<String> warnings) {
        this.name = name;
        this.source = source;
        this.decoder = decoder;
        this.warnings = warnings;
    }

    /** Both parts. One without a decoder is written byte for byte. */
    record Both(KeyOrValueFormatter key, KeyOrValueFormatter value) {
        static final Both RAW = of(Optional.empty(), Optional.empty(), warning -> {});

        static Both of(
                Optional<PayloadDecoder> key,
                Optional<PayloadDecoder> value,
                Consumer<String> warnings) {
            return new Both(
                    new KeyOrValueFormatter("key", ConsumerRecord::key, key, warnings),
                    new KeyOrValueFormatter("value", ConsumerRecord::value, value, warnings));
        }
    }

    /** Returns the bytes to write, which are none if the record lacks this part. */
    byte[] of(ConsumerRecord record) {
        byte[] bytes = source.apply(record);
        if (bytes == null || decoder.isEmpty()) {
            return bytes == null ? new byte[0] : bytes;
        }
        return PlainText.line(text(decode(record), bytes)).getBytes(UTF_8);
    }

    private static String text(PayloadDecoder.Decoded decoded, byte[] bytes) {
        if (decoded instanceof PayloadDecoder.Binary binary) {
            return binary.misfit().isEmpty()
                    ? HexFormat.of().formatHex(bytes)
                    : "{\"@error\":\"%s\",\"@base64\":\"%s\"}"
                            .formatted(
                                    new String(
                                            JsonStringEncoder.getInstance()
                                                    .quoteAsString(binary.misfit().get())),
                                    Base64.getEncoder().encodeToString(bytes));
        }
        return decoded instanceof PayloadDecoder.Json json ? json.text() : new String(bytes, UTF_8);
    }

    /** Writes the fields of this part in the format json. */
    void write(JsonGenerator json, ConsumerRecord record) throws IOException {
        byte[] bytes = source.apply(record);
        if (bytes == null) {
            return;
        }
        if (decoder.isEmpty()) {
            json.writeBinaryField(name, bytes);
            return;
        }
        PayloadDecoder.Decoded decoded = decode(record);
        if (decoded instanceof PayloadDecoder.Binary binary && binary.misfit().isPresent()) {
            json.writeBinaryField(name, bytes);
            json.writeStringField(name + "Error", binary.misfit().get());
        } else if (decoded instanceof PayloadDecoder.Json shown) {
            json.writeFieldName(name + "Json");
            json.writeRawValue(PlainText.line(shown.text()));
            // Without a type, the JSON does not say how wide a number is. 'produce' needs the
            // bytes.
            if (decoder.get().type().isEmpty()) {
                json.writeBinaryField(name + "Base64", bytes);
            }
        } else {
            json.writeStringField(name + "Json", text(decoded, bytes));
            // Without this, 'produce' could not tell the text "cafe" from two bytes in hex.
            if (decoded instanceof PayloadDecoder.Binary) {
                json.writeStringField(name + "Form", "hex");
            } else if (Utf8.isWellFormed(bytes)) {
                json.writeStringField(name + "Form", "text");
            } else {
                json.writeBinaryField(name + "Base64", bytes);
            }
        }
    }

    private PayloadDecoder.Decoded decode(ConsumerRecord record) {
        PayloadDecoder.Decoded decoded = decoder.orElseThrow().decode(source.apply(record));
        if (!warned
                && decoded instanceof PayloadDecoder.Binary binary
                && binary.misfit().isPresent()) {
            warned = true;
            warnings.accept(
                    "the %s of %s is %s. Each such %s is written in base64, with its reason"
                            .formatted(name, record, binary.misfit().get(), name));
        }
        return decoded;
    }
}
