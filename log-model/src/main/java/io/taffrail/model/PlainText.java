// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import java.util.HexFormat;
import java.util.List;

/**
 * Escapes the control characters in text that is shown to people. Clients choose names such as
 * group ids, which must not be able to control a terminal, forge a line, or reverse the text around
 * them.
 */
public final class PlainText {
    private PlainText() {}

    /**
     * Returns whether a character is a C0 or C1 control, a line break, or a bidirectional control.
     */
    public static boolean isControl(int c) {
        return Character.isISOControl(c)
                || c == 0x061C
                || c == 0x200E
                || c == 0x200F
                || (c >= 0x2028 && c <= 0x202E)
                || (c >= 0x2066 && c <= 0x2069);
    }

    /**
     * Returns the text with its control characters escaped, in the form that JSON and bash's {@code
     * $'…'} read. Backslashes stay, so a second call changes nothing, and a line of compact JSON
     * keeps its meaning.
     */
    public static String line(String text) {
        StringBuilder plain = new StringBuilder(text.length());
        for (int at = 0; at < text.length(); at++) {
            char c = text.charAt(at);
            if (isControl(c)) {
                plain.append(escape(c));
            } else {
                plain.append(c);
            }
        }
        return plain.toString();
    }

    /** Returns the lines of a stack trace as {@link #line} does, but keeps their indentation. */
    public static List<String> stackTrace(String trace) {
        return trace.lines().map(PlainText::indented).toList();
    }

    private static String indented(String text) {
        String rest = text.replaceFirst("^\t+", "");
        return "\t".repeat(text.length() - rest.length()) + line(rest);
    }

    private static String escape(char control) {
        return switch (control) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> "\\u" + HexFormat.of().toHexDigits(control);
        };
    }
}
