// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Failure of a command. The message says what failed, where, and what to do. */
public final class CommandFailedException extends IOException {
    private static final long serialVersionUID = 1;

    private final String[] lines;

    public CommandFailedException(String message) {
        this(message, null);
    }

    public CommandFailedException(String message, Throwable cause) {
        this(List.of(String.valueOf(message)), cause);
    }

    /** Creates a failure with several lines. Line breaks within one of them are shown escaped. */
    public CommandFailedException(List<String> lines, Throwable cause) {
        super(String.join("\n", lines), cause);
        this.lines = lines.toArray(String[]::new);
    }

    /** Returns a failure with the message of {@code cause}, and one more line below it. */
    public static CommandFailedException withNote(Exception cause, String note) {
        List<String> above =
                cause instanceof CommandFailedException failed
                        ? failed.lines()
                        : List.of(String.valueOf(cause.getMessage()));
        return new CommandFailedException(
                Stream.concat(above.stream(), Stream.of(note)).toList(), cause);
    }

    List<String> lines() {
        return List.of(lines);
    }
}
