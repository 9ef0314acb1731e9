// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

/** Holds the size of a terminal in rows and columns of characters. */
record TerminalSize(int rows, int columns) {
    /** Size of a file or pipe. */
    static final TerminalSize UNLIMITED = new TerminalSize(Integer.MAX_VALUE, Integer.MAX_VALUE);
}
