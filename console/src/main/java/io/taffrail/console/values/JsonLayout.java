// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Optional;

/**
 * Reformats JSON text: compact, on one line with spaces, or indented. Numbers and repeated keys
 * stay as they are, and needless escapes are removed.
 */
public enum JsonLayout {
    COMPACT,
    /** As {@link #INDENTED}, with one space in place of each line break and its indentation. */
    SPACED,
    INDENTED;

    /** A level of protobuf can take a list and an object. */
    static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(2 * WireReader.MAX_DEPTH + 4)
                                    .build())
                    .build();

    /**
     * Returns an object or an array in this layout, or empty if the text is something else.
     *
     * @param maxCharacters length after which the rest is left out, because indentation can
     *     multiply it
     */
    public Optional<String> of(String text, int maxCharacters) {
        if (!text.stripLeading().startsWith("{") && !text.stripLeading().startsWith("[")) {
            return Optional.empty();
        }
        StringWriter out = new StringWriter();
        try (JsonParser json = FACTORY.createParser(text);
                JsonGenerator copy = FACTORY.createGenerator(out)) {
            copy.setPrettyPrinter(this == COMPACT ? null : printer());
            json.nextToken();
            do {
                if (out.getBuffer().length() <= maxCharacters) {
                    copyToken(json, copy);
                }
            } while (!json.getParsingContext().inRoot() && json.nextToken() != null);
            copy.flush();
            return json.nextToken() == null ? Optional.of(out.toString()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Copies the current token, and a number digit for digit. */
    public static void copyToken(JsonParser json, JsonGenerator copy) throws IOException {
        if (json.currentToken().isNumeric()) {
            copy.writeNumber(json.getText());
        } else {
            copy.copyCurrentEvent(json);
        }
    }

    private DefaultPrettyPrinter printer() {
        DefaultIndenter lines =
                this == INDENTED ? new DefaultIndenter("  ", "\n") : new DefaultIndenter("", " ");
        Separators separators =
                Separators.createDefaultInstance()
                        .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                        .withObjectEmptySeparator("")
                        .withArrayEmptySeparator("");
        return new DefaultPrettyPrinter(separators)
                .withObjectIndenter(lines)
                .withArrayIndenter(lines);
    }
}
