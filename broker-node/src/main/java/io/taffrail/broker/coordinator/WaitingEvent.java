// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.GroupMemory.Lease;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * An event that waits for the coordinator's decision. It carries the callback for the reply if a
 * caller waits for one, or the memory that a member's request has reserved.
 */
record WaitingEvent(
        CoordinatorEvent event,
        Optional<Consumer<CoordinatorReply>> caller,
        Optional<Lease> lease) {
    void refuse(LogFailure why) {
        lease.ifPresent(Lease::end);
        caller.ifPresent(waiting -> waiting.accept(new CoordinatorReply.Refused(why)));
    }
}
