// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import io.taffrail.model.PlainText;

/** Escapes for the control characters that JSON allows in strings, because terminals obey them. */
final class JsonEscapes extends CharacterEscapes {
    private static final long serialVersionUID = 1;
    private static final int DELETE = 0x7F;

    @Override
    public int[] getEscapeCodesForAscii() {
        int[] codes = standardAsciiEscapesForJSON();
        codes[DELETE] = ESCAPE_STANDARD;
        return codes;
    }

    @Override
    public SerializableString getEscapeSequence(int c) {
        return PlainText.isControl(c)
                ? new SerializedString(PlainText.line(Character.toString(c)))
                : null;
    }
}
