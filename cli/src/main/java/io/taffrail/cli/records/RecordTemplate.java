// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.model.batch.RecordHeader;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Format that writes a line per record, with fields in braces, such as {@code {offset} {key}:
 * {value}}. A literal brace is written twice. {@code \n}, {@code \t}, {@code \r}, {@code \\} and
 * {@code \0} have the same meaning as in C. Key and value are written in their form, or in base64.
 */
final class RecordTemplate implements RecordFormat {
    /** Names of the fields, in the order of the help text. */
    static final String FIELDS =
            "topic, partition, offset, epoch, timestamp, time, append-timestamp, key, value,"
                    + " headers, header.NAME, key:base64, value:base64";

    private static final String HEADER = "header.";

    private static final Map<String, Function<ConsumerRecord, byte[]>> PARTS =
            Map.ofEntries(
                    Map.entry("topic", text(ConsumerRecord::topic)),
                    Map.entry("partition", text(ConsumerRecord::partition)),
                    Map.entry("offset", text(ConsumerRecord::offset)),
                    Map.entry("epoch", text(ConsumerRecord::leaderEpoch)),
                    Map.entry("timestamp", text(ConsumerRecord::timestampMs)),
                    Map.entry("time", text(r -> Instant.ofEpochMilli(r.timestampMs()))),
                    Map.entry("append-timestamp", text(ConsumerRecord::appendTimeMs)),
                    Map.entry("headers", RecordTemplate::headers),
                    Map.entry("key:base64", r -> Base64.getEncoder().encode(orEmpty(r.key()))),
                    Map.entry("value:base64", r -> Base64.getEncoder().encode(orEmpty(r.value()))));

    private final List<Function<ConsumerRecord, byte[]>> parts;

    private RecordTemplate(List<Function<ConsumerRecord, byte[]>> parts) {
        this.parts = parts;
    }

    private static Function<ConsumerRecord, byte[]> text(Function<ConsumerRecord, Object> field) {
        return record -> field.apply(record).toString().getBytes(UTF_8);
    }

    private static byte[] orEmpty(byte[] bytes) {
        return bytes == null ? new byte[0] : bytes;
    }

    private static byte[] headers(ConsumerRecord record) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (RecordHeader header : record.headers()) {
            if (out.size() > 0) {
                out.write(',');
            }
            out.writeBytes((header.key() + "=").getBytes(UTF_8));
            out.writeBytes(valueOf(header));
        }
        return out.toByteArray();
    }

    /** Returns the value of the last header with this name, or nothing if there is none. */
    private static byte[] header(ConsumerRecord record, String name) {
        return record.headers().stream()
                .filter(header -> header.key().equals(name))
                .reduce((earlier, later) -> later)
                .map(RecordTemplate::valueOf)
                .orElse(new byte[0]);
    }

    private static byte[] valueOf(RecordHeader header) {
        ByteBuffer value = header.value();
        byte[] bytes = new byte[value.remaining()];
        value.get(bytes);
        return bytes;
    }

    /**
     * Parses a template.
     *
     * @throws IllegalArgumentException with a message that says what is wrong
     */
    static RecordTemplate parse(String template, KeyOrValueFormatter.Both shown) {
        List<Function<ConsumerRecord, byte[]>> parts = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        int at = 0;
        while (at < template.length()) {
            char c = template.charAt(at);
            boolean doubled = template.startsWith(String.valueOf(c).repeat(2), at);
            if ((c == '{' || c == '}') && doubled) {
                literal.append(c);
                at += 2;
            } else if (c == '{') {
                int end = template.indexOf('}', at);
                parts.add(constant(literal));
                parts.add(field(template, at, end, shown));
                at = end + 1;
            } else if (c == '}') {
                throw new IllegalArgumentException(
                        "there is a '}' without '{': write '}}' for a brace");
            } else if (c == '\\') {
                literal.append(escaped(template, at + 1));
                at += 2;
            } else {
                literal.append(c);
                at++;
            }
        }
        parts.add(constant(literal.append('\n')));
        return new RecordTemplate(List.copyOf(parts));
    }

    private static Function<ConsumerRecord, byte[]> constant(StringBuilder literal) {
        byte[] bytes = literal.toString().getBytes(UTF_8);
        literal.setLength(0);
        return record -> bytes;
    }

    private static Function<ConsumerRecord, byte[]> field(
            String template, int at, int end, KeyOrValueFormatter.Both shown) {
        if (end < 0) {
            throw new IllegalArgumentException(
                    "there is a '{' without '}': write '{{' for a brace");
        }
        String name = template.substring(at + 1, end);
        if (name.startsWith(HEADER) && name.length() > HEADER.length()) {
            String header = name.substring(HEADER.length());
            return record -> header(record, header);
        }
        Function<ConsumerRecord, byte[]> part =
                switch (name) {
                    case "key" -> shown.key()::of;
                    case "value" -> shown.value()::of;
                    default -> PARTS.get(name);
                };
        if (part == null) {
            throw new IllegalArgumentException("{" + name + "} is not one of " + FIELDS);
        }
        return part;
    }

    /**
     * Returns the character for a backslash and the character at {@code at}.
     *
     * @throws IllegalArgumentException if this escape does not exist
     */
    private static char escaped(String template, int at) {
        char c = at < template.length() ? template.charAt(at) : ' ';
        return switch (c) {
            case 'n' -> '\n';
            case 't' -> '\t';
            case 'r' -> '\r';
            case '0' -> '\0';
            case '\\' -> '\\';
            default ->
                    throw new IllegalArgumentException("only n, t, r, 0 or \\ can follow a '\\'");
        };
    }

    @Override
    public Sink to(OutputStream out) {
        return record -> {
            for (Function<ConsumerRecord, byte[]> part : parts) {
                out.write(part.apply(record));
            }
        };
    }
}
