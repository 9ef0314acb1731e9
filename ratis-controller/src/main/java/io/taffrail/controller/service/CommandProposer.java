// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.model.HostPort;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Lets the controller's services propose commands to the Raft log, and read the state that was
 * applied here. Thread-safe. No method blocks until a majority answers.
 */
public interface CommandProposer {
    /** Returns the newest state that was applied here. */
    ControllerState state();

    /** Returns whether this node is the active controller. */
    boolean active();

    /** Returns the node id of the active controller, if it is known. */
    OptionalInt activeControllerId();

    /** Returns the API address of a controller, if it is known. */
    Optional<HostPort> apiAddress(int controllerId);

    /** Returns the API addresses of all controllers, by node id. */
    SortedMap<Integer, HostPort> controllers();

    /** Returns Raft's current term. */
    long term();

    /** Returns {@link io.taffrail.controller.quorum.Quorum#format}. */
    int format();

    /**
     * Appends a command to the log. Completes once it is applied here. Fails with a {@link
     * io.taffrail.controller.quorum.NotActiveException} if it was not committed here.
     */
    CompletableFuture<AppliedCommand> propose(MetadataCommand command);
}
