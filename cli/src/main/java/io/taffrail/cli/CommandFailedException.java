// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Failure of a command. The message says what failed, where, and what to do. */
public final class CommandFailedException extends IOException {
    private static final long serialVersionUID = 1;

    private final String[] details;

    public CommandFailedException(String message) {
        this(message, null);
    }

    public CommandFailedException(String message, Throwable cause) {
        this(message, List.of(), cause);
    }

    /**
     * Creates a failure that needs more than one line.
     *
     * @param details lines to show below the message
     */
    public CommandFailedException(String message, List<String> details, Throwable cause) {
        super(message, cause);
        this.details = details.toArray(String[]::new);
    }

    /** Returns the lines to show below the message, first those of the cause. */
    List<String> details() {
        List<String> ofCause =
                getCause() instanceof CommandFailedException failed ? failed.details() : List.of();
        return Stream.concat(ofCause.stream(), Stream.of(details)).toList();
    }
}
