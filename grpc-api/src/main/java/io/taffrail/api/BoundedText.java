// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Text shortened to a number of UTF-8 bytes. Never splits a character. A mark shows that text is
 * missing.
 */
public final class BoundedText {
    private static final String MARK = "…";
    private static final int MARK_BYTES = MARK.getBytes(UTF_8).length;

    private BoundedText() {}

    static int bytes(String text) {
        return text.getBytes(UTF_8).length;
    }

    /** Returns at most {@code maxBytes} of text, or none if not even the mark fits. */
    public static String cut(String text, int maxBytes) {
        byte[] bytes = text.getBytes(UTF_8);
        if (bytes.length <= maxBytes) {
            return new String(bytes, UTF_8); // invalid Unicode became question marks
        }
        if (maxBytes < MARK_BYTES) {
            return "";
        }
        int end = maxBytes - MARK_BYTES;
        while (end > 0 && (bytes[end] & 0xC0) == 0x80) {
            end--; // inside a character
        }
        return new String(bytes, 0, end, UTF_8) + MARK;
    }
}
