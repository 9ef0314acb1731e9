// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;
import picocli.CommandLine.Option;

/**
 * Adds the option {@code --yes} to a command that destroys something. It prints what would be lost,
 * and fails unless the user agrees.
 */
public final class ConsentOption {
    @Option(
            names = {"-y", "--yes"},
            description =
                    "Agree to what the command destroys. Without it, the command asks at a terminal, and fails in a script.")
    private boolean yes;

    /** Prints what would be destroyed. If that is anything, fails unless the user agrees. */
    public void require(Streams streams, List<String> losses, String question) throws IOException {
        losses.forEach(streams.err()::println);
        if (!losses.isEmpty() && !yes) {
            ConfirmationPrompt.requireAlways(streams, question, "--yes");
        }
    }

    /** Asks once for several topics, queues or groups, so that a refusal leaves all of them. */
    public void requireToDelete(
            Streams streams,
            CliClientFactory connection,
            List<String> names,
            BiFunction<Admin, String, List<String>> lossesOf)
            throws IOException {
        List<String> distinct = names.stream().distinct().toList();
        List<String> losses;
        try (TaffrailClient client = connection.open()) {
            losses =
                    distinct.stream()
                            .flatMap(name -> lossesOf.apply(client.admin(), name).stream())
                            .toList();
        }
        require(streams, losses, "Delete?");
    }
}
