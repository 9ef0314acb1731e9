// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.quickstart;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.Streams;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.util.Locale;

/** Prints the steps of the quickstart, each with its result and the time that it took. */
final class QuickstartPrinter {
    private final Streams streams;

    QuickstartPrinter(Streams streams) {
        this.streams = streams;
    }

    /** Step of the quickstart. Returns its result as text for users. */
    interface Step {
        String take() throws IOException, InterruptedException;
    }

    void step(String what, Step step) throws IOException, InterruptedException {
        long started = System.nanoTime();
        say(PlainText.line(what) + " ... ");
        String result;
        try {
            result = step.take();
        } catch (IOException | RuntimeException e) {
            say("failed\n");
            throw e;
        }
        say(
                String.format(
                        Locale.ROOT,
                        "%s, %.2f s%n",
                        PlainText.line(result),
                        (System.nanoTime() - started) / 1e9));
    }

    void say(String text) throws IOException {
        streams.out().write(text.getBytes(UTF_8));
    }

    Streams streams() {
        return streams;
    }
}
