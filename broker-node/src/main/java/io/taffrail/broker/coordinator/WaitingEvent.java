// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.GroupMemory.Lease;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Event with the receiver of its reply, if a caller waits for one, or with the memory of a member's
 * request.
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
