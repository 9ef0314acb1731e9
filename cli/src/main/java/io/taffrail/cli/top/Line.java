// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import io.taffrail.model.PlainText;

/** Line of the view, without control characters, which could garble the terminal. */
record Line(Style style, String text) {
    /** Looks of a line. */
    enum Style {
        PLAIN,
        HEADING,
        GOOD,
        WARNING,
        BAD
    }

    Line {
        text = PlainText.line(text);
    }

    static Line plain(String text) {
        return new Line(Style.PLAIN, text);
    }

    /** Returns this line with at most {@code columns} characters. */
    Line truncated(int columns) {
        return text.length() <= columns ? this : new Line(style, text.substring(0, columns));
    }
}
