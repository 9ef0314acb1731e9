// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.google.common.base.Ascii;
import io.taffrail.model.PlainText;

/**
 * Reports that the bytes or the JSON of a key or value do not have the expected format. The message
 * is for the user.
 */
public final class PayloadFormatException extends Exception {
    private static final long serialVersionUID = 1;
    private static final int MAX_CHARACTERS = 400;

    PayloadFormatException(String reason) {
        super(PlainText.line(Ascii.truncate(reason, MAX_CHARACTERS, "...")), null, false, false);
    }
}
