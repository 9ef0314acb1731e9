// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.console.values.JsonLayout;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import io.taffrail.model.PlainText;
import io.taffrail.model.batch.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Holds a record's key, value or header as the web console shows it: as text, JSON or hex, and
 * shortened if it is long.
 *
 * @param label name of the form, or the reason for a misfit
 * @param size number of all bytes
 * @param complete false if the text shows only the first bytes
 */
public record PayloadText(Kind kind, String label, String text, int size, boolean complete) {
    private static final int PREVIEW_CHARACTERS = 200;
    private static final int PREVIEW_HEX_BYTES = 24;
    private static final int TEXT_BYTES = 256 << 10;
    private static final int JSON_CHARACTERS = 1 << 20;
    private static final int HEX_BYTES = 16 << 10;
    private static final int HEX_LINE = 16;
    private static final HexFormat HEX = HexFormat.ofDelimiter(" ");
    private static final PayloadText NONE = new PayloadText(Kind.NONE, "none", "", 0, true);

    /** Form of the text. */
    public enum Kind {
        NONE,
        TEXT,
        JSON,
        HEX,
        /** Hex, because the bytes do not have the chosen form. */
        MISFIT
    }

    public static byte[] bytesOf(RecordHeader header) {
        ByteBuffer value = header.value();
        byte[] bytes = new byte[value.remaining()];
        value.get(bytes);
        return bytes;
    }

    /** Returns the first bytes as one line. {@code bytes} may be null. */
    public static PayloadText preview(byte[] bytes, PayloadDecoder decoder) {
        if (bytes == null) {
            return NONE;
        }
        PayloadDecoder.Decoded decoded = decoder.decode(bytes);
        if (decoded instanceof PayloadDecoder.Binary binary) {
            return hex(
                    binary,
                    HEX.formatHex(bytes, 0, Math.min(bytes.length, PREVIEW_HEX_BYTES)),
                    bytes.length,
                    PREVIEW_HEX_BYTES);
        }
        if (decoded instanceof PayloadDecoder.Json json) {
            return json(json.label(), json.text(), bytes.length, PREVIEW_CHARACTERS);
        }
        return new PayloadText(
                Kind.TEXT,
                "text",
                line(start(bytes, PREVIEW_CHARACTERS)),
                bytes.length,
                bytes.length <= PREVIEW_CHARACTERS);
    }

    /** Returns a text as a row of the list shows it. */
    static String line(String text) {
        return PlainText.line(text.replace('\n', ' ').replace('\r', ' ').replace('\t', ' '));
    }

    /** Returns formatted JSON, text, or a hex dump. {@code bytes} may be null. */
    public static PayloadText of(byte[] bytes, PayloadDecoder decoder) {
        if (bytes == null) {
            return NONE;
        }
        PayloadDecoder.Decoded decoded = decoder.decode(bytes);
        if (decoded instanceof PayloadDecoder.Binary binary) {
            return hex(binary, dump(bytes), bytes.length, HEX_BYTES);
        }
        if (decoded instanceof PayloadDecoder.Json json) {
            return json(
                    json.label(),
                    JsonLayout.INDENTED.of(json.text(), JSON_CHARACTERS).orElse(json.text()),
                    bytes.length,
                    JSON_CHARACTERS);
        }
        String text = start(bytes, TEXT_BYTES);
        boolean complete = bytes.length <= TEXT_BYTES;
        Optional<String> indented =
                complete && decoder.form() == PayloadFormat.AUTO
                        ? JsonLayout.INDENTED.of(text, JSON_CHARACTERS)
                        : Optional.empty();
        return indented.isPresent()
                ? json("JSON", indented.get(), bytes.length, JSON_CHARACTERS)
                : new PayloadText(Kind.TEXT, "text", visible(text), bytes.length, complete);
    }

    private static PayloadText hex(
            PayloadDecoder.Binary binary, String text, int size, int shownBytes) {
        return new PayloadText(
                binary.misfit().isPresent() ? Kind.MISFIT : Kind.HEX,
                binary.misfit().orElse("hex"),
                text,
                size,
                size <= shownBytes);
    }

    private static PayloadText json(String label, String text, int size, int maxCharacters) {
        int end = Math.min(text.length(), maxCharacters);
        end -= Character.isHighSurrogate(text.charAt(end - 1)) ? 1 : 0;
        return new PayloadText(
                Kind.JSON, label, visible(text.substring(0, end)), size, end == text.length());
    }

    /** Returns the whole characters in the first bytes. */
    private static String start(byte[] bytes, int atMost) {
        int length = Math.min(bytes.length, atMost);
        CharBuffer text = CharBuffer.allocate(length);
        UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, length), text, false);
        return text.flip().toString();
    }

    private static boolean isLayout(int c) {
        return c == '\n' || c == '\r' || c == '\t';
    }

    /** Escapes the characters that would hide or reverse text. */
    private static String visible(String text) {
        StringBuilder shown = new StringBuilder(text.length());
        text.chars()
                .forEach(c ->
                        shown.append(
                                isLayout(c) || !PlainText.isControl(c)
                                        ? Character.toString(c)
                                        : PlainText.line(Character.toString(c))));
        return shown.toString();
    }

    private static String dump(byte[] bytes) {
        StringBuilder dump = new StringBuilder();
        for (int from = 0; from < Math.min(bytes.length, HEX_BYTES); from += HEX_LINE) {
            int to = Math.min(bytes.length, from + HEX_LINE);
            dump.append("%06x  %-47s  ".formatted(from, HEX.formatHex(bytes, from, to)));
            for (int at = from; at < to; at++) {
                dump.append(bytes[at] >= ' ' && bytes[at] <= '~' ? (char) bytes[at] : '.');
            }
            dump.append('\n');
        }
        return dump.toString();
    }
}
