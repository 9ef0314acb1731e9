// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.Streams;
import io.taffrail.cli.node.AtExit;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.util.List;
import java.util.Optional;

/**
 * Terminal that shows a view on its alternate screen, and sends each key at once. Closing it, or
 * the end of the process, restores its settings and its former content. Thread-safe.
 */
final class Terminal implements AutoCloseable {
    /** Alternate screen, without cursor, and without wrapping of long lines. */
    private static final String ENTER = "\033[?1049h\033[?25l\033[?7l";

    private static final String LEAVE = "\033[0m\033[?7h\033[?25h\033[?1049l";

    /**
     * Ctrl-C still sends a signal, so that it ends even a program that hangs. Ctrl-Z and Ctrl-\ do
     * not, because the shell would get the terminal in this state.
     */
    private static final String SETTINGS = "stty -icanon -echo min 1 time 0 susp undef quit undef";

    private final Streams streams;
    private final AtExit restoring;
    private TerminalSize size = new TerminalSize(24, 80);
    private boolean closed;

    private Terminal(Streams streams, String settings) {
        this.streams = streams;
        this.restoring = AtExit.run(() -> restore(settings));
    }

    /**
     * Prepares the terminal of the process. Returns empty if stdin or stdout is not a terminal, or
     * if this machine has no {@code stty}.
     */
    static Optional<Terminal> open(Streams streams) throws IOException {
        if (!(streams.in() instanceof FileInputStream)) {
            return Optional.empty();
        }
        Optional<String> settings = shell("test -t 1 && stty -g >&2");
        if (settings.isEmpty()) {
            return Optional.empty();
        }
        Terminal terminal = new Terminal(streams, settings.get());
        shell(SETTINGS);
        terminal.write(ENTER);
        return Optional.of(terminal);
    }

    /** Returns the present size, or the last known one if the terminal does not report it. */
    synchronized TerminalSize size() {
        String[] words = shell("stty size >&2").orElse("").split(" ", -1);
        if (words.length == 2 && !words[0].equals("0") && !words[1].equals("0")) {
            size = new TerminalSize(Integer.parseInt(words[0]), Integer.parseInt(words[1]));
        }
        return size;
    }

    /**
     * Replaces the content with these lines, at most as many as the terminal has rows. Overwrites
     * all characters in one write and never clears the screen, which would flicker.
     */
    void show(List<TerminalLine> lines, TerminalSize size) throws IOException {
        StringBuilder frame = new StringBuilder();
        for (int row = 0; row < size.rows(); row++) {
            TerminalLine line = row < lines.size() ? lines.get(row) : TerminalLine.plain("");
            String text = line.truncated(size.columns()).text();
            frame.append("\033[").append(row + 1).append(";1H").append(code(line.style()));
            frame.append(text).append("\033[0m").append(" ".repeat(size.columns() - text.length()));
        }
        write(frame.toString());
    }

    private static String code(TerminalLine.Style style) {
        return switch (style) {
            case PLAIN -> "";
            case HEADING -> "\033[1m";
            case GOOD -> "\033[32m";
            case WARNING -> "\033[33m";
            case BAD -> "\033[1;31m";
        };
    }

    /**
     * Waits for keys. Returns the characters that the terminal sent together, or empty at its end.
     */
    Optional<String> readKeys() throws IOException {
        byte[] keys = new byte[64];
        int count = streams.in().read(keys);
        return count < 0 ? Optional.empty() : Optional.of(new String(keys, 0, count, UTF_8));
    }

    private synchronized void write(String text) throws IOException {
        if (!closed) {
            streams.out().write(text.getBytes(UTF_8));
        }
    }

    private synchronized void restore(String settings) {
        try {
            write(LEAVE);
        } catch (IOException e) {
            // the terminal is gone
        }
        closed = true;
        shell("stty " + settings);
    }

    @Override
    public void close() {
        restoring.close();
    }

    /**
     * Runs a command whose stdin and stdout are the terminal. Returns what it writes to stderr, or
     * empty if it fails.
     */
    private static Optional<String> shell(String command) {
        try {
            Process process =
                    new ProcessBuilder("sh", "-c", command)
                            .redirectInput(Redirect.INHERIT)
                            .redirectOutput(Redirect.INHERIT)
                            .start();
            String output;
            try (InputStream stderr = process.getErrorStream()) {
                output = new String(stderr.readAllBytes(), UTF_8).strip();
            }
            return process.waitFor() == 0 ? Optional.of(output) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
