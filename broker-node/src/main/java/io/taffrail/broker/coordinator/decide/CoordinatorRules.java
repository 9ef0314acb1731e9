// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.Decision;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.Moment;
import io.taffrail.broker.coordinator.state.Room;
import io.taffrail.model.cluster.MetadataImage;
import java.util.List;

/** Rules that the coordinators of a broker apply. */
public interface CoordinatorRules {
    /** The rules of the protocol, without changes. */
    CoordinatorRules PROTOCOL =
            new CoordinatorRules() {
                @Override
                public CoordinatorState begin(
                        GroupTable table,
                        int leaderEpoch,
                        MetadataImage metadata,
                        Moment now,
                        GroupTimeouts timeouts) {
                    return CoordinatorState.begin(table, leaderEpoch, metadata, now, timeouts);
                }

                @Override
                public Decision decide(
                        CoordinatorState state,
                        List<Event> events,
                        Moment now,
                        GroupTimeouts timeouts,
                        Room room) {
                    return Coordinator.decide(state, events, now, timeouts, room);
                }
            };

    /** Returns the state in which a new coordinator begins. */
    CoordinatorState begin(
            GroupTable table,
            int leaderEpoch,
            MetadataImage metadata,
            Moment now,
            GroupTimeouts timeouts);

    /** Decides about events that happened in this order. */
    Decision decide(
            CoordinatorState state,
            List<Event> events,
            Moment now,
            GroupTimeouts timeouts,
            Room room);
}
