// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.google.protobuf.ByteString;

/**
 * Guesses whether the bytes of a key or value are text, and whether they may be a protobuf message.
 */
final class TextGuess {
    private static final byte ESCAPE = 0x1B;

    private TextGuess() {}

    /**
     * Returns whether bytes are UTF-8 without control characters but line ends, tabs and colour
     * codes.
     */
    static boolean isText(ByteString bytes) {
        for (int at = 0; at < bytes.size(); at++) {
            byte c = bytes.byteAt(at);
            boolean isColour = c == ESCAPE && at + 1 < bytes.size() && bytes.byteAt(at + 1) == '[';
            if (c >= 0 && c < ' ' && c != '\n' && c != '\r' && c != '\t' && !isColour) {
                return false;
            }
        }
        return bytes.isValidUtf8();
    }

    /**
     * Returns false for text, because many words are valid messages too. But a leading line feed is
     * more often the tag of field 1.
     */
    static boolean mayBeMessage(ByteString bytes) {
        return !bytes.isEmpty() && (bytes.byteAt(0) == '\n' || !isText(bytes));
    }
}
