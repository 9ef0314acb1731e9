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
 * Members of a group, and what the coordinator is doing for the group. Exists only in memory: a new
 * coordinator builds it again. Immutable.
 *
 * @param bytes estimate of the heap that the members occupy
 * @param seeking topics whose leaders were asked for start offsets
 * @param seekMs time at which to look for start offsets that are still missing
 * @param share whether the partitions must be shared again
 * @param shareMs earliest time at which a change of members is followed by a new assignment (G14)
 */
public record Roster(
        PSortedMap<String, Member> members,
        long bytes,
        PSet<TopicId> seeking,
        long seekMs,
        Share share,
        long shareMs) {
    /** Need for a new assignment. */
    public enum Share {
        NO,
        /** Members changed, so there is a new assignment after a while. */
        SOON,
        /** A partition became free, and must not wait for an owner. */
        NOW
    }

    public static final long NEVER = Long.MAX_VALUE;

    static final Roster EMPTY =
            new Roster(
                    TreePMap.empty(),
                    0,
                    HashTreePSet.empty(),
                    Long.MIN_VALUE, // the last members may have left before they were found
                    Share.NO,
                    Long.MIN_VALUE);

    public Optional<Member> member(String memberId) {
        return Optional.ofNullable(members.get(memberId));
    }

    /** Returns all members, ordered by id. */
    public Collection<Member> all() {
        return members.values();
    }

    /** Returns the names of the topics that any member reads. */
    public SortedSet<String> topics() {
        SortedSet<String> topics = new TreeSet<>();
        all().forEach(member -> topics.addAll(member.terms().topics()));
        return topics;
    }

    /** Returns whether a partition has an owner, who may be away for a while. */
    public boolean owns(Claim claim) {
        return claim.owner().isPresent() && members.containsKey(claim.owner().get());
    }

    public Roster with(Member member) {
        Optional<Terms> before = member(member.id()).map(Member::terms);
        long growth =
                before.equals(Optional.of(member.terms()))
                        ? 0
                        : Sizes.ofMember(member.terms()) - before.map(Sizes::ofMember).orElse(0L);
        return new Roster(
                members.plus(member.id(), member), bytes + growth, seeking, seekMs, share, shareMs);
    }

    public Roster without(String memberId) {
        long freed = Sizes.ofMember(members.get(memberId).terms());
        return new Roster(members.minus(memberId), bytes - freed, seeking, seekMs, share, shareMs);
    }

    public Roster seeking(TopicId topicId) {
        return new Roster(members, bytes, seeking.plus(topicId), seekMs, share, shareMs);
    }

    /** Returns a copy after an answer; {@code nextMs} is the time to ask again, or NEVER. */
    public Roster sought(TopicId topicId, long nextMs) {
        return new Roster(members, bytes, seeking.minus(topicId), nextMs, share, shareMs);
    }

    /** Returns a copy that asks at {@code timeMs} for offsets that are still missing. */
    public Roster seekingAt(long timeMs) {
        return new Roster(members, bytes, seeking, timeMs, share, shareMs);
    }

    /** Returns a copy whose partitions must be shared again, not later than {@code when} says. */
    public Roster toShare(Share when) {
        return when.compareTo(share) > 0
                ? new Roster(members, bytes, seeking, seekMs, when, shareMs)
                : this;
    }

    public Roster shared(long nextMs) {
        return new Roster(members, bytes, seeking, seekMs, Share.NO, nextMs);
    }

    /** Returns whether a change of members still waits for its assignment (G14). */
    public boolean awaitsSharing() {
        return share != Share.NO;
    }

    public boolean isToBeShared(long nowMs) {
        return share == Share.NOW || (share == Share.SOON && nowMs >= shareMs);
    }
}
