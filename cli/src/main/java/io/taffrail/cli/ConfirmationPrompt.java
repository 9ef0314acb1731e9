// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;

/**
 * Asks the user at a terminal to confirm a harmful change, and fails the command unless the answer
 * is yes.
 */
public final class ConfirmationPrompt {
    private ConfirmationPrompt() {}

    /** Fails unless the user agrees. Without a terminal, it does not ask. */
    public static void require(Streams streams, String question) throws IOException {
        if (!streams.typed()) {
            return;
        }
        if (!agrees(streams, question)) {
            throw new CommandFailedException("not confirmed. Nothing was changed");
        }
    }

    /**
     * Fails unless the user agrees. A script must give {@code option} instead. Its stdin is not
     * read, because that may never end, or have the input of a loop around the command.
     */
    public static void requireAlways(Streams streams, String question, String option)
            throws IOException {
        if (!streams.typed() || !agrees(streams, question)) {
            throw new CommandFailedException(
                    "not confirmed. Nothing was changed. To go on without the question, give "
                            + option);
        }
    }

    private static boolean agrees(Streams streams, String question) throws IOException {
        streams.err().overwrite(question + " [y/N] ");
        String answer = new BufferedReader(new InputStreamReader(streams.in(), UTF_8)).readLine();
        return answer != null && answer.strip().matches("(?i)y|yes");
    }
}
