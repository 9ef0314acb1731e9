// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataChange;
import java.util.List;
import java.util.Optional;

/**
 * Holds the result of deciding a {@link MetadataCommand}: the changes of the metadata, the
 * controllers' other state after it, and the reply to its proposer.
 *
 * @param changes changes of the metadata, in order; empty if the command was refused or changed
 *     nothing
 * @param ledger other state of the controllers after the command
 */
public record CommandResult(
        List<MetadataChange> changes, ControllerOnlyState ledger, CommandReply reply) {
    public CommandResult {
        changes = List.copyOf(changes);
    }

    /** Returns the refusal, or empty if the command was accepted. */
    public Optional<LogFailure> refusal() {
        return reply instanceof CommandReply.Refused refused
                ? Optional.of(refused.refusal())
                : Optional.empty();
    }
}
