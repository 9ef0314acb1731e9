// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.time.Duration;
import java.util.function.LongFunction;

/**
 * Line on a terminal that shows the progress of long-running work. Prints nothing if stderr is not
 * a terminal.
 */
public final class ProgressLine {
    private static final long EVERY_NANOS = Duration.ofMillis(200).toNanos();

    private final Streams streams;
    private final long startedNanos = System.nanoTime();
    private long shownNanos = startedNanos;
    private boolean shown;

    /** Creates a progress line and starts measuring the time. */
    public ProgressLine(Streams streams) {
        this.streams = streams;
    }

    /**
     * Shows the text that {@code text} returns for the nanoseconds since the start, at most every
     * 200 ms.
     */
    public void show(LongFunction<String> text) {
        long now = System.nanoTime();
        if (!streams.terminal() || now - shownNanos < EVERY_NANOS) {
            return;
        }
        shownNanos = now;
        shown = true;
        streams.err().overwrite(text.apply(now - startedNanos));
    }

    /** Erases the line. */
    public void end() {
        if (shown) {
            shown = false;
            streams.err().overwrite("");
        }
    }

    public long elapsedNanos() {
        return System.nanoTime() - startedNanos;
    }
}
