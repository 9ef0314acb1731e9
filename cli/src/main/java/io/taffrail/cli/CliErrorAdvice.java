// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;
import java.util.Optional;
import java.util.Set;

/**
 * Adds to an error from the cluster what the user can do about it, in terms of commands and
 * options.
 */
final class CliErrorAdvice {
    /**
     * Commands whose user wants a missing topic to exist. For the others, its name is a mistake.
     */
    private static final Set<String> NEED_TOPIC =
            Set.of("taffrail produce", "taffrail consume", "taffrail queue create");

    private final String command;

    /** Creates the advice for a command with this qualified name. */
    CliErrorAdvice(String command) {
        this.command = command;
    }

    /** Returns the error's message, followed by advice if there is any. */
    String sentence(TaffrailException e) {
        return e.getMessage() + forReason(e).map(advice -> ". " + advice).orElse("");
    }

    /**
     * Returns advice on the error that made a command with several steps fail, to append to the
     * command's message. Returns an empty text if there is none.
     */
    String behind(Throwable cause) {
        for (Throwable at = cause; at != null; at = at.getCause()) {
            if (at instanceof TaffrailException refused && refused.reason().isPresent()) {
                return forReason(refused).map(advice -> ". " + advice).orElse("");
            }
        }
        return "";
    }

    private Optional<String> forReason(TaffrailException e) {
        if (e.reason().isEmpty()) {
            return e.code().equals("UNAVAILABLE")
                    ? Optional.of("Use --bootstrap to connect to other brokers")
                    : Optional.empty();
        }
        return forReason(e.reason().get());
    }

    private Optional<String> forReason(LogError reason) {
        return switch (reason) {
            case UNKNOWN_TOPIC ->
                    Optional.of(
                            "List the topics with 'taffrail topic list'"
                                    + (NEED_TOPIC.contains(command)
                                            ? ", or create this one with 'taffrail topic create'. For a queue, name its topic"
                                            : ""));
            case TOPIC_EXISTS ->
                    Optional.of(
                            "Show it with 'taffrail topic describe', or accept an existing topic"
                                    + " with --if-not-exists");
            case OFFSET_OUT_OF_RANGE ->
                    Optional.of("Show the valid offsets with 'taffrail topic offsets'");
            case NOT_ENOUGH_REPLICAS, LEADER_UNKNOWN ->
                    Optional.of("Find the cause with 'taffrail cluster health'");
            case BATCH_TOO_LARGE ->
                    Optional.of("The topic's setting max.message.bytes is the limit");
            case BAD_CREDENTIALS ->
                    Optional.of(
                            "Check --tls-ca, --tls-cert and --tls-key, --token-file, or --profile");
            case ACCESS_DENIED ->
                    Optional.of("An administrator can allow it with 'taffrail acl add'");
            case DISK_FULL ->
                    Optional.of(
                            "Free some space on the broker's disk, for example with 'taffrail topic trim --skip-backup', then try again");
            case READ_FAILED ->
                    Optional.of(
                            "Check that broker's disk and its log, and for a tiered topic 'taffrail cluster health'");
            default -> Optional.empty();
        };
    }
}
