// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.apply;

/** Mistake at a line of the file. */
final class ApplyFileException extends Exception {
    private static final long serialVersionUID = 1;

    ApplyFileException(int line, String cause) {
        super("line " + line + ": " + cause);
    }
}
