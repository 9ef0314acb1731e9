// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Stored state of a group, apart from its partitions.
 *
 * @param kind number of the group's kind; see {@link #CONSUMER}
 * @param idleSinceMs time since which the group has no members, or empty if it has some
 * @param knownTopics names of topics that the group has read or waited for, in ascending order (G7)
 * @param lease present lease (G19)
 */
public record GroupEntry(
        int kind,
        OptionalLong idleSinceMs,
        List<String> knownTopics,
        Optional<GroupLease> lease,
        UnknownFields unknown) {
    /** Kind whose partitions have one owner at a time. */
    public static final int CONSUMER = 1;

    static GroupEntry created(OptionalLong idleSinceMs) {
        return new GroupEntry(
                CONSUMER, idleSinceMs, List.of(), Optional.empty(), UnknownFields.NONE);
    }

    /** Returns whether this build can serve the group. */
    public boolean isSupported() {
        return kind == CONSUMER;
    }

    GroupEntry idleSince(OptionalLong timeMs) {
        return new GroupEntry(kind, timeMs, knownTopics, lease, unknown);
    }

    GroupEntry knowing(List<String> topics) {
        return new GroupEntry(kind, idleSinceMs, topics, lease, unknown);
    }

    GroupEntry leased(GroupLease taken) {
        return new GroupEntry(kind, OptionalLong.empty(), knownTopics, Optional.of(taken), unknown);
    }

    GroupEntry releasedAt(long timeMs) {
        return new GroupEntry(
                kind, OptionalLong.of(timeMs), knownTopics, Optional.empty(), unknown);
    }
}
