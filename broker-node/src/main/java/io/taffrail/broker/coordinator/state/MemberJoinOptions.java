// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.group.Assignor;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Holds the options with which a member joins a consumer group, such as its topics and timeouts,
 * and the identity of its client.
 *
 * @param topics names of the topics that it reads
 * @param rejoinTimeoutMs how long its partitions stay reserved after its connection closed
 * @param releaseTimeoutMs how long it may take to release a partition
 * @param start where the group starts in topics for which it has no position
 * @param clientId label for people
 * @param address address of the client, for people
 * @param principal proven name of the client, if it is known (G17)
 */
public record MemberJoinOptions(
        SortedSet<String> topics,
        int rejoinTimeoutMs,
        int releaseTimeoutMs,
        GroupStart start,
        Assignor assignor,
        String clientId,
        String address,
        Optional<String> principal) {
    public MemberJoinOptions {
        topics = Collections.unmodifiableSortedSet(new TreeSet<>(topics));
    }

    /** Returns the terms of a member that a new coordinator knows only by its partitions. */
    static MemberJoinOptions unknown(SortedSet<String> topics, Optional<String> principal) {
        return new MemberJoinOptions(
                topics, 0, 0, GroupStart.EARLIEST, Assignor.UNIFORM, "", "", principal);
    }

    /** Returns whether the terms come from {@link #unknown}. Those of a client have timeouts. */
    boolean isUnknown() {
        return releaseTimeoutMs == 0;
    }
}
