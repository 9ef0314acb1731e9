// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.model.PlainText;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;

/**
 * Stderr of a command. A message stays one line of text, whichever names it contains. Thread-safe.
 */
public final class StandardError {
    private static final String ERASE_LINE = "\r\u001b[K";

    private final PrintStream target;

    public StandardError(PrintStream target) {
        this.target = target;
    }

    public void println(String message) {
        target.println(PlainText.line(message));
    }

    /** Prints a line about something that does not stop the command. */
    public void warn(String message) {
        println("warning: " + message);
    }

    void printStackTrace(Throwable thrown) {
        StringWriter trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace));
        PlainText.stackTrace(trace.toString()).forEach(target::println);
    }

    /** Replaces the terminal's current line, and stays in it. */
    void overwrite(String message) {
        target.print(ERASE_LINE + PlainText.line(message));
        target.flush();
    }

    /** Returns a writer for picocli's own texts, which have several lines and colours. */
    PrintWriter forHelp() {
        return new PrintWriter(target, true, UTF_8);
    }
}
