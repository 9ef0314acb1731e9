// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import io.taffrail.model.PlainText;
import io.taffrail.model.batch.RecordHeader;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CoderResult;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Key, value or header as text for a page.
 *
 * @param size number of all bytes
 * @param complete false if the text shows only the first bytes
 */
public record Payload(Kind kind, String text, int size, boolean complete) {
    private static final int PREVIEW_BYTES = 200;
    private static final int PREVIEW_HEX_BYTES = 24;
    private static final int TEXT_BYTES = 256 << 10;
    private static final int HEX_BYTES = 16 << 10;
    private static final int HEX_LINE = 16;
    private static final HexFormat HEX = HexFormat.ofDelimiter(" ");
    private static final Payload NONE = new Payload(Kind.NONE, "", 0, true);

    /** The depth limits the growth by indentation. */
    private static final JsonFactory JSON =
            JsonFactory.builder()
                    .streamReadConstraints(
                            StreamReadConstraints.builder().maxNestingDepth(24).build())
                    .build();

    /** Form of the text. */
    public enum Kind {
        NONE,
        TEXT,
        JSON,
        HEX
    }

    public static byte[] bytesOf(RecordHeader header) {
        ByteBuffer value = header.value();
        byte[] bytes = new byte[value.remaining()];
        value.get(bytes);
        return bytes;
    }

    /** Returns the first bytes as one line. {@code bytes} may be null. */
    public static Payload preview(byte[] bytes) {
        if (bytes == null) {
            return NONE;
        }
        Optional<String> text = text(bytes, PREVIEW_BYTES);
        if (text.isPresent()) {
            String line =
                    PlainText.line(
                            text.get().replace('\n', ' ').replace('\r', ' ').replace('\t', ' '));
            return new Payload(Kind.TEXT, line, bytes.length, bytes.length <= PREVIEW_BYTES);
        }
        return new Payload(
                Kind.HEX,
                HEX.formatHex(bytes, 0, Math.min(bytes.length, PREVIEW_HEX_BYTES)),
                bytes.length,
                bytes.length <= PREVIEW_HEX_BYTES);
    }

    /** Returns formatted JSON, text, or a hex dump. {@code bytes} may be null. */
    public static Payload of(byte[] bytes) {
        if (bytes == null) {
            return NONE;
        }
        Optional<String> text = text(bytes, TEXT_BYTES);
        if (text.isEmpty()) {
            return new Payload(Kind.HEX, dump(bytes), bytes.length, bytes.length <= HEX_BYTES);
        }
        boolean complete = bytes.length <= TEXT_BYTES;
        Optional<String> json = complete ? formatted(text.get()) : Optional.empty();
        return new Payload(
                json.isPresent() ? Kind.JSON : Kind.TEXT,
                visible(json.orElse(text.get())),
                bytes.length,
                complete);
    }

    /**
     * Returns the first bytes as text, if they are UTF-8 without control characters but line ends
     * and tabs.
     */
    private static Optional<String> text(byte[] bytes, int atMost) {
        int length = Math.min(bytes.length, atMost);
        CharBuffer text = CharBuffer.allocate(length);
        CoderResult result =
                UTF_8.newDecoder()
                        .decode(ByteBuffer.wrap(bytes, 0, length), text, length == bytes.length);
        text.flip();
        return result.isError() || text.chars().anyMatch(c -> c < ' ' && !isLayout(c))
                ? Optional.empty()
                : Optional.of(text.toString());
    }

    private static boolean isLayout(int c) {
        return c == '\n' || c == '\r' || c == '\t';
    }

    /** Escapes the characters that would hide or reverse text. */
    private static String visible(String text) {
        StringBuilder shown = new StringBuilder(text.length());
        text.chars()
                .forEach(
                        c ->
                                shown.append(
                                        isLayout(c) || !PlainText.isControl(c)
                                                ? Character.toString(c)
                                                : PlainText.line(Character.toString(c))));
        return shown.toString();
    }

    /** Indents one object or array. Numbers and repeated keys stay as they are written. */
    private static Optional<String> formatted(String text) {
        StringWriter out = new StringWriter();
        DefaultIndenter lines = new DefaultIndenter("  ", "\n");
        Separators separators =
                Separators.createDefaultInstance()
                        .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                        .withObjectEmptySeparator("")
                        .withArrayEmptySeparator("");
        try (JsonParser json = JSON.createParser(text);
                JsonGenerator pretty = JSON.createGenerator(out)) {
            pretty.setPrettyPrinter(
                    new DefaultPrettyPrinter(separators)
                            .withObjectIndenter(lines)
                            .withArrayIndenter(lines));
            if (json.nextToken() == null || !json.currentToken().isStructStart()) {
                return Optional.empty();
            }
            do {
                if (json.currentToken().isNumeric()) {
                    pretty.writeNumber(json.getText());
                } else {
                    pretty.copyCurrentEvent(json);
                }
            } while (!json.getParsingContext().inRoot() && json.nextToken() != null);
            pretty.flush();
            return json.nextToken() == null ? Optional.of(out.toString()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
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
