// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Stored state of a group, apart from its partitions.
 *
 * @param kind number of the group's kind; see {@link #CONSUMER}
 * @param idleSinceMs time since which the group is unused, or empty if it has members
 * @param knownTopics names of topics that the group has read or waited for, in ascending order (G7)
 * @param unreadSinceMs time since which the group does not read some of these topics (G13)
 * @param lease present lease (G19)
 */
public record GroupEntry(
        int kind,
        OptionalLong idleSinceMs,
        List<String> knownTopics,
        PSortedMap<String, Long> unreadSinceMs,
        Optional<GroupLease> lease,
        GroupHistoryEntry past,
        UnknownFields unknown) {
    /** Kind whose partitions have one owner at a time. */
    public static final int CONSUMER = 1;

    public static GroupEntry created(OptionalLong idleSinceMs) {
        return new GroupEntry(
                CONSUMER,
                idleSinceMs,
                List.of(),
                TreePMap.empty(),
                Optional.empty(),
                GroupHistoryEntry.NONE,
                UnknownFields.NONE);
    }

    /** Returns whether this build can serve the group. */
    public boolean isSupported() {
        return kind == CONSUMER;
    }

    public GroupEntry idleSince(OptionalLong timeMs) {
        return new GroupEntry(kind, timeMs, knownTopics, unreadSinceMs, lease, past, unknown);
    }

    public GroupEntry knowing(List<String> topics) {
        List<String> forgotten =
                unreadSinceMs.keySet().stream()
                        .filter(topic -> Collections.binarySearch(topics, topic) < 0)
                        .toList();
        return new GroupEntry(
                kind, idleSinceMs, topics, unreadSinceMs.minusAll(forgotten), lease, past, unknown);
    }

    public GroupEntry unreadSince(PSortedMap<String, Long> timesMs) {
        return new GroupEntry(kind, idleSinceMs, knownTopics, timesMs, lease, past, unknown);
    }

    public GroupEntry leased(GroupLease taken) {
        return new GroupEntry(
                kind,
                OptionalLong.empty(),
                knownTopics,
                unreadSinceMs,
                Optional.of(taken),
                past,
                unknown);
    }

    public GroupEntry releasedAt(long timeMs) {
        return new GroupEntry(
                kind,
                OptionalLong.of(timeMs),
                knownTopics,
                unreadSinceMs,
                Optional.empty(),
                past,
                unknown);
    }

    public GroupEntry with(GroupHistoryEntry changed) {
        return new GroupEntry(
                kind, idleSinceMs, knownTopics, unreadSinceMs, lease, changed, unknown);
    }
}
