// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.TopicId;
import java.util.Collection;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Holds what the coordinator knows about one member of a consumer group: its options, its stream,
 * its deadlines, and the partitions that it must release. It exists only in memory.
 *
 * @param stream number of its newest stream; older ones do not count
 * @param deadlineMs time at which the member is removed unless it sends a message before
 * @param heartbeatMs time of the next heartbeat to it
 * @param revoked partitions that it was asked to release, and when it loses them
 * @param topicNames names of the topics that it was given, because the metadata forgets deleted
 *     ones
 */
public record GroupMemberSession(
        String id,
        MemberJoinOptions terms,
        Presence presence,
        long stream,
        long deadlineMs,
        long heartbeatMs,
        PSortedMap<PartitionId, Long> revoked,
        PMap<TopicId, String> topicNames) {
    /** State of the connection to the member's process. */
    public enum Presence {
        /** The member has an open stream. */
        CONNECTED,
        /** The member's connection was closed, or its broker has ended its stream. */
        DISCONNECTED,
        /**
         * The process may still run: the broker that forwarded its stream was lost, or this
         * coordinator is new.
         */
        MISSING
    }

    /** Prefix of ids that brokers generate. No other process has the same one. */
    public static final String GENERATED = "~";

    static GroupMemberSession missing(String id, MemberJoinOptions terms, long deadlineMs) {
        return new GroupMemberSession(
                id,
                terms,
                Presence.MISSING,
                -1,
                deadlineMs,
                0,
                TreePMap.empty(),
                HashTreePMap.empty());
    }

    public boolean connected() {
        return presence == Presence.CONNECTED;
    }

    public GroupMemberSession heard(long removedMs) {
        return new GroupMemberSession(
                id, terms, presence, stream, removedMs, heartbeatMs, revoked, topicNames);
    }

    public GroupMemberSession away(Presence how, long removedMs) {
        return new GroupMemberSession(id, terms, how, -1, removedMs, 0, revoked, topicNames);
    }

    public GroupMemberSession nextHeartbeat(long timeMs) {
        return new GroupMemberSession(
                id, terms, presence, stream, deadlineMs, timeMs, revoked, topicNames);
    }

    public GroupMemberSession withRevoked(PSortedMap<PartitionId, Long> changed) {
        return new GroupMemberSession(
                id, terms, presence, stream, deadlineMs, heartbeatMs, changed, topicNames);
    }

    /** Returns the member after it has received these partitions. */
    public GroupMemberSession given(Collection<GroupPartitionPosition> partitions) {
        PMap<TopicId, String> names = topicNames;
        for (GroupPartitionPosition each : partitions) {
            names = names.plus(each.partition().topicId(), each.topic());
        }
        return new GroupMemberSession(
                id, terms, presence, stream, deadlineMs, heartbeatMs, revoked, names);
    }

    /** Returns a partition with the name by which the member knows its topic. */
    public GroupPartitionPosition named(GroupPartitionPosition progress) {
        return new GroupPartitionPosition(
                topicNames.getOrDefault(progress.partition().topicId(), progress.topic()),
                progress.partition(),
                progress.grant(),
                progress.position(),
                progress.metadata());
    }
}
