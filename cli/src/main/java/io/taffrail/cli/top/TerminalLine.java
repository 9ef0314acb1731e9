// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import io.taffrail.model.PlainText;

/**
 * Holds one styled line of {@code taffrail top}. Its text has no control characters, which could
 * garble the terminal.
 */
record TerminalLine(Style style, String text) {
    /** Looks of a line. */
    enum Style {
        PLAIN,
        HEADING,
        GOOD,
        WARNING,
        BAD
    }

    TerminalLine {
        text = PlainText.line(text);
    }

    static TerminalLine plain(String text) {
        return new TerminalLine(Style.PLAIN, text);
    }

    /** Returns this line with at most {@code columns} characters. */
    TerminalLine truncated(int columns) {
        return text.length() <= columns
                ? this
                : new TerminalLine(style, text.substring(0, columns));
    }
}
