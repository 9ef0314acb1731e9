// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.util.Optional;

/**
 * Holds all that the controllers replicate, at one index of their log: the metadata that brokers
 * also get, and the state that only controllers need. It decides a command against that state, and
 * gives the state that follows. Immutable.
 */
public record ControllerState(MetadataImage image, ControllerOnlyState ledger) {
    /** State before the first command. */
    public static final ControllerState EMPTY =
            new ControllerState(MetadataImage.EMPTY, ControllerOnlyState.EMPTY);

    /**
     * Decides a command against this state.
     *
     * @param at term and index of the command's entry in the log
     * @param timeMs the active controller's clock when it proposed the command
     * @throws io.taffrail.model.BrokenInvariantException if the command leads to an invalid state.
     *     This is a bug, and it happens on every controller
     */
    public CommandResult decide(MetadataCommand command, MetadataVersion at, long timeMs) {
        return command.decide(new DecisionBuilder(this, at, timeMs));
    }

    /**
     * Returns the refusal of a broker that registers without a disk that holds its replicas (P2),
     * or empty if this state does not refuse it for that.
     */
    public Optional<LogFailure> missingDisk(MetadataCommand.RegisterBroker command) {
        return RegisterDecision.missingDisk(new DecisionBuilder(this, image.version(), 0), command);
    }

    /** Returns whether no command has been decided yet, because the cluster is new. */
    public boolean isNew() {
        return ledger.lastTimeMs() == ControllerOnlyState.EMPTY.lastTimeMs();
    }

    /** Returns the state after a decision on the entry at {@code at}. */
    public ControllerState after(CommandResult decision, MetadataVersion at) {
        MetadataImage changed = image;
        for (MetadataChange change : decision.changes()) {
            changed = changed.apply(change);
        }
        return new ControllerState(changed.at(at), decision.ledger());
    }

    /** Returns the same state after an entry that is not a command. */
    public ControllerState at(MetadataVersion version) {
        return new ControllerState(image.at(version), ledger);
    }
}
