// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.TopicId;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.pcollections.HashTreePSet;
import org.pcollections.PSet;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Holds the members of a consumer group, and the work that the coordinator still has to do for it:
 * start offsets to look up, and a rebalance. It exists only in memory, so a new coordinator builds
 * it again. Immutable.
 *
 * @param bytes estimate of the heap that the members occupy
 * @param seeking topics whose leaders were asked for start offsets
 * @param seekMs time at which to look for start offsets that are still missing
 * @param share whether the partitions must be shared again
 * @param shareMs earliest time at which a change of members is followed by a new assignment (G14)
 */
public record GroupRoster(
        PSortedMap<String, GroupMemberSession> members,
        long bytes,
        PSet<TopicId> seeking,
        long seekMs,
        RebalanceNeed share,
        long shareMs) {
    /** Need for a new assignment. */
    public enum RebalanceNeed {
        NO,
        /** Members changed, so there is a new assignment after a while. */
        SOON,
        /** A partition became free, and must not wait for an owner. */
        NOW
    }

    public static final long NEVER = Long.MAX_VALUE;

    static final GroupRoster EMPTY =
            new GroupRoster(
                    TreePMap.empty(),
                    0,
                    HashTreePSet.empty(),
                    Long.MIN_VALUE, // the last members may have left before they were found
                    RebalanceNeed.NO,
                    Long.MIN_VALUE);

    public Optional<GroupMemberSession> member(String memberId) {
        return Optional.ofNullable(members.get(memberId));
    }

    /** Returns all members, ordered by id. */
    public Collection<GroupMemberSession> all() {
        return members.values();
    }

    /** Returns the names of the topics that any member reads. */
    public SortedSet<String> topics() {
        SortedSet<String> topics = new TreeSet<>();
        all().forEach(member -> topics.addAll(member.terms().topics()));
        return topics;
    }

    /** Returns whether a partition has an owner, who may be away for a while. */
    public boolean owns(GroupPartitionEntry claim) {
        return claim.owner().isPresent() && members.containsKey(claim.owner().get());
    }

    public GroupRoster with(GroupMemberSession member) {
        Optional<MemberJoinOptions> before = member(member.id()).map(GroupMemberSession::terms);
        long growth =
                before.equals(Optional.of(member.terms()))
                        ? 0
                        : GroupHeapSizes.ofMember(member.terms())
                                - before.map(GroupHeapSizes::ofMember).orElse(0L);
        return new GroupRoster(
                members.plus(member.id(), member), bytes + growth, seeking, seekMs, share, shareMs);
    }

    public GroupRoster without(String memberId) {
        long freed = GroupHeapSizes.ofMember(members.get(memberId).terms());
        return new GroupRoster(
                members.minus(memberId), bytes - freed, seeking, seekMs, share, shareMs);
    }

    public GroupRoster seeking(TopicId topicId) {
        return new GroupRoster(members, bytes, seeking.plus(topicId), seekMs, share, shareMs);
    }

    /** Returns a copy after an answer; {@code nextMs} is the time to ask again, or NEVER. */
    public GroupRoster sought(TopicId topicId, long nextMs) {
        return new GroupRoster(members, bytes, seeking.minus(topicId), nextMs, share, shareMs);
    }

    /** Returns a copy that asks at {@code timeMs} for offsets that are still missing. */
    public GroupRoster seekingAt(long timeMs) {
        return new GroupRoster(members, bytes, seeking, timeMs, share, shareMs);
    }

    /** Returns a copy whose partitions must be shared again, not later than {@code when} says. */
    public GroupRoster toShare(RebalanceNeed when) {
        return when.compareTo(share) > 0
                ? new GroupRoster(members, bytes, seeking, seekMs, when, shareMs)
                : this;
    }

    public GroupRoster shared(long nextMs) {
        return new GroupRoster(members, bytes, seeking, seekMs, RebalanceNeed.NO, nextMs);
    }

    /** Returns whether a change of members still waits for its assignment (G14). */
    public boolean awaitsSharing() {
        return share != RebalanceNeed.NO;
    }

    public boolean isToBeShared(long nowMs) {
        return share == RebalanceNeed.NOW || (share == RebalanceNeed.SOON && nowMs >= shareMs);
    }
}
