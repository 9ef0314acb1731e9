// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.yaml;

import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;

/** Thrown if a YAML file was saved in an encoding that YAML does not allow. */
public final class WrongEncodingException extends CharacterCodingException {
    private static final long serialVersionUID = 1;
    private final String expected;

    WrongEncodingException(Charset expected) {
        this.expected = expected.name();
    }

    /** Returns the encoding that the byte-order mark names, or UTF-8 if there is none. */
    public Charset expected() {
        return Charset.forName(expected);
    }
}
