// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.MemberMessage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Stream between a simulated process and a coordinator, with the messages in transit. */
final class GroupStream {
    static final long NEVER = Long.MAX_VALUE;

    final long id;
    final GroupProcess process;
    final long openedMs;
    final Deque<CoordinatorEvent> toCoordinator = new ArrayDeque<>();

    /** Messages to the process. An empty one is a heartbeat. */
    final Deque<Optional<MemberMessage>> toProcess = new ArrayDeque<>();

    /** Whether the coordinator has sent its first answer. Heartbeats wait for it. */
    boolean joined;

    /** Whether the coordinator that it leads to was replaced. */
    boolean stale;

    /** Time at which the process notices the end of the stream. */
    long endsForProcessMs = NEVER;

    /** Time at which the coordinator notices the end of the stream. */
    long endsForCoordinatorMs = NEVER;

    boolean brokerLost;

    GroupStream(long id, GroupProcess process, long nowMs) {
        this.id = id;
        this.process = process;
        openedMs = nowMs;
    }
}
