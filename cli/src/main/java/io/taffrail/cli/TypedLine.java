// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.model.PlainText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Command line of a shell up to the cursor. Quotes and backslashes are removed, but nothing is
 * expanded.
 *
 * @param arguments complete words after the name of the program
 * @param current word at the cursor, which may be empty
 * @param quoted whether the cursor is inside quotes
 * @param escaped whether the cursor follows a backslash
 */
record TypedLine(List<String> arguments, String current, boolean quoted, boolean escaped) {
    private static final char NO_QUOTE = ' ';

    static TypedLine parse(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean inWord = false;
        boolean escaped = false;
        char quote = NO_QUOTE;
        for (int at = 0; at < line.length(); at++) {
            char c = line.charAt(at);
            if (!escaped && quote == NO_QUOTE && Character.isWhitespace(c)) {
                if (inWord) {
                    words.add(word.toString());
                }
                word.setLength(0);
                inWord = false;
                continue;
            }
            inWord = true;
            if (escaped) {
                word.append(c);
                escaped = false;
            } else if (c == '\\' && quote != '\'') {
                escaped = true;
            } else if (quote == NO_QUOTE && (c == '\'' || c == '"')) {
                quote = c;
            } else if (quote != NO_QUOTE && c == quote) {
                quote = NO_QUOTE;
            } else {
                word.append(c);
            }
        }
        return new TypedLine(
                words.stream().skip(1).toList(), word.toString(), quote != NO_QUOTE, escaped);
    }

    /**
     * Returns what to type at the cursor so that the shell reads {@code text} literally. Empty if
     * that is not possible there.
     */
    Optional<String> typing(String text) {
        if (text.chars().anyMatch(PlainText::isControl)) {
            return Optional.empty();
        }
        if (quoted) {
            return Optional.of(text).filter(plain -> !escaped && plain.matches("[^'\"\\\\$`!]*"));
        }
        String safe = text.replaceAll("[\\p{ASCII}&&[^A-Za-z0-9._/-]]", "\\\\$0");
        // The shell completes what all names share, and that may end with a backslash.
        return escaped
                ? Optional.of(safe)
                        .filter(rest -> rest.startsWith("\\"))
                        .map(rest -> rest.substring(1))
                : Optional.of(safe);
    }
}
