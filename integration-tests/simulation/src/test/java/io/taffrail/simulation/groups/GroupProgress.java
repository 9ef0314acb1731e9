// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.PartitionId;
import java.util.HashMap;
import java.util.Map;

/**
 * Check of invariant 7 of docs/internals/groups.md: the position of a partition with lag moves on.
 */
final class GroupProgress {
    /** Time to leave both ends of a broken link, one after the other, and to join again. */
    private static final long STANDSTILL_MS = 3 * SimGroup.SESSION_MS;

    private record Reached(long offset, long atMs) {}

    private final Map<PartitionId, Reached> reached = new HashMap<>();

    /** Called after each step, with the committed state of a partition and the end of its log. */
    void checkStep(PartitionId partition, GroupPartitionEntry claim, long endOffset, long nowMs) {
        long offset = claim.position().offset();
        Reached before = reached.get(partition);
        if (before == null || before.offset() != offset || offset >= endOffset) {
            reached.put(partition, new Reached(offset, nowMs));
            return;
        }
        check(
                nowMs - before.atMs() <= STANDSTILL_MS,
                "no progress: %s is at offset %d of %d since %d ms",
                partition,
                offset,
                endOffset,
                before.atMs());
    }
}
