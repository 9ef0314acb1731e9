// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import java.util.Iterator;
import java.util.List;

/**
 * Turns the value of {@code consume --format}, a name or a template, into a {@code RecordFormat}.
 * It also lists the names for completion and help.
 */
final class FormatNames implements Iterable<String> {
    static final List<String> NAMES = List.of("value", "key-value", "json", "base64");

    @Override
    public Iterator<String> iterator() {
        return NAMES.iterator();
    }

    /** Returns the format for a name or a template. */
    static RecordFormat formatOf(
            String text, byte[] keySeparator, KeyOrValueFormatter.Both parts, boolean textHeaders) {
        return switch (text) {
            case "value" -> RecordTemplate.parse("{value}", parts);
            case "key-value" -> keyValue(keySeparator, parts);
            case "json" -> new JsonRecordFormat(parts, textHeaders);
            case "base64" -> RecordTemplate.parse("{value:base64}", parts);
            default -> {
                if (text.matches("beginning|start|earliest|end|latest|-?[0-9]+|s?@[^{]*")) {
                    // In kcat and rpk, -o is the offset.
                    throw new IllegalArgumentException(
                            "'%s' is not a format. To choose where to start, use --from or --tail"
                                    .formatted(text));
                }
                if (text.indexOf('{') < 0) {
                    throw new IllegalArgumentException(
                            "'%s' is not one of %s, and not a template with a field in braces, such as '{key} {value}'"
                                    .formatted(text, String.join(", ", NAMES)));
                }
                yield RecordTemplate.parse(text, parts);
            }
        };
    }

    /**
     * Returns the format that writes the key, {@code separator} and the value. Without a key, only
     * the value.
     */
    private static RecordFormat keyValue(byte[] separator, KeyOrValueFormatter.Both parts) {
        return out ->
                record -> {
                    if (record.key() != null) {
                        out.write(parts.key().of(record));
                        out.write(separator);
                    }
                    out.write(parts.value().of(record));
                    out.write('\n');
                };
    }
}
