// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.raft;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.cluster.MetadataVersion;

/** Function that each member applies to an entry of the log. All members get the same result. */
@FunctionalInterface
public interface Decisions {
    /** Decisions of the real controller. */
    Decisions PROTOCOL = ControllerState::decide;

    CommandResult decide(
            ControllerState state, MetadataCommand command, MetadataVersion at, long timeMs);
}
