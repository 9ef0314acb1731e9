// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.apply;

/** Reports a mistake at one line of the file for {@code taffrail apply}. */
final class ApplyFileException extends Exception {
    private static final long serialVersionUID = 1;

    ApplyFileException(int line, String cause) {
        super("line " + line + ": " + cause);
    }
}
