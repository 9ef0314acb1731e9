// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.model.cluster.MetadataImage;
import java.util.List;

/**
 * Defines the interface through which a broker's coordinators call the pure decisions. {@link
 * #PROTOCOL} is the implementation that follows the protocol without changes.
 */
public interface CoordinatorRules {
    /** The rules of the protocol, without changes. */
    CoordinatorRules PROTOCOL =
            new CoordinatorRules() {
                @Override
                public CoordinatorState begin(
                        GroupTable table,
                        int leaderEpoch,
                        MetadataImage metadata,
                        DecisionTime now,
                        GroupTimeouts timeouts) {
                    return CoordinatorState.begin(table, leaderEpoch, metadata, now, timeouts);
                }

                @Override
                public CoordinatorResult decide(
                        CoordinatorState state,
                        List<CoordinatorEvent> events,
                        DecisionTime now,
                        GroupTimeouts timeouts,
                        CoordinatorMemoryBudget room) {
                    return CoordinatorDecisions.decide(state, events, now, timeouts, room);
                }
            };

    /** Returns the state in which a new coordinator begins. */
    CoordinatorState begin(
            GroupTable table,
            int leaderEpoch,
            MetadataImage metadata,
            DecisionTime now,
            GroupTimeouts timeouts);

    /** Decides about events that happened in this order. */
    CoordinatorResult decide(
            CoordinatorState state,
            List<CoordinatorEvent> events,
            DecisionTime now,
            GroupTimeouts timeouts,
            CoordinatorMemoryBudget room);
}
