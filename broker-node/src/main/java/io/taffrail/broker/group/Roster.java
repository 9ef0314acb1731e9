// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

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
 * @param seeking topics whose leaders were asked for start offsets
 * @param seekMs time at which to look for start offsets that are still missing
 * @param share whether the partitions must be shared again
 * @param shareMs earliest time at which a change of members is followed by a new assignment (G14)
 */
public record Roster(
        PSortedMap<String, Member> members,
        PSet<TopicId> seeking,
        long seekMs,
        Share share,
        long shareMs) {
    /** Need for a new assignment. */
    enum Share {
        NO,
        /** Members changed, so there is a new assignment after a while. */
        SOON,
        /** A partition became free, and must not wait for an owner. */
        NOW
    }

    static final long NEVER = Long.MAX_VALUE;

    static final Roster EMPTY =
            new Roster(
                    TreePMap.empty(),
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

    Roster with(Member member) {
        return new Roster(members.plus(member.id(), member), seeking, seekMs, share, shareMs);
    }

    Roster without(String memberId) {
        return new Roster(members.minus(memberId), seeking, seekMs, share, shareMs);
    }

    Roster seeking(TopicId topicId) {
        return new Roster(members, seeking.plus(topicId), seekMs, share, shareMs);
    }

    /** Returns a copy after an answer; {@code nextMs} is the time to ask again, or NEVER. */
    Roster sought(TopicId topicId, long nextMs) {
        return new Roster(members, seeking.minus(topicId), nextMs, share, shareMs);
    }

    /** Returns a copy that asks at {@code timeMs} for offsets that are still missing. */
    Roster seekingAt(long timeMs) {
        return new Roster(members, seeking, timeMs, share, shareMs);
    }

    /** Returns a copy whose partitions must be shared again, not later than {@code when} says. */
    Roster toShare(Share when) {
        return when.compareTo(share) > 0
                ? new Roster(members, seeking, seekMs, when, shareMs)
                : this;
    }

    Roster shared(long nextMs) {
        return new Roster(members, seeking, seekMs, Share.NO, nextMs);
    }

    boolean isToBeShared(long nowMs) {
        return share == Share.NOW || (share == Share.SOON && nowMs >= shareMs);
    }
}
