// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.TopicId;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Content of the coordinator's log: the last value of each key. Only {@link #apply} changes it, in
 * normal operation and in replay (G5). Immutable.
 *
 * <p>No record is checked against an earlier one. Compaction may have removed "M released the
 * partition", and "N owns it" must not then look like damage (KAFKA-19862). For the same reason,
 * the records of partitions may outlive that of their group. They do not count then, and are
 * deleted when the group is created again or by the next clean-up.
 */
public final class GroupTable {
    public static final GroupTable EMPTY =
            new GroupTable(
                    TreePMap.empty(),
                    WriterTable.EMPTY,
                    PendingOffsetTable.EMPTY,
                    PositionCounts.NONE,
                    0,
                    0);

    private final PSortedMap<String, Group> groups;
    private final WriterTable writers;
    private final PendingOffsetTable pending;
    private final PositionCounts counts;
    private final long highestGrant;
    private final long bytes;

    private record Group(
            Optional<GroupEntry> entry, PSortedMap<PartitionId, GroupPartitionEntry> claims) {
        static final Group NONE = new Group(Optional.empty(), TreePMap.empty());

        boolean isEmpty() {
            return entry.isEmpty() && claims.isEmpty();
        }

        Optional<String> creator() {
            return entry.flatMap(present -> present.past().creator());
        }
    }

    private GroupTable(
            PSortedMap<String, Group> groups,
            WriterTable writers,
            PendingOffsetTable pending,
            PositionCounts counts,
            long highestGrant,
            long bytes) {
        this.pending = pending;
        this.counts = counts;
        this.writers = writers;
        this.groups = groups;
        this.highestGrant = highestGrant;
        this.bytes = bytes;
    }

    /** Returns the table after one more record. */
    public GroupTable apply(GroupRecord record) {
        if (record instanceof GroupRecord.OfWriter writer) {
            return new GroupTable(
                    groups, writers.apply(writer), pending, counts, highestGrant, bytes);
        }
        if (record instanceof GroupRecord.OfPending staged) {
            return new GroupTable(
                    groups,
                    writers,
                    pending.apply(staged),
                    counts,
                    Math.max(
                            highestGrant,
                            staged.value().map(PendingOffsets::highestGrant).orElse(0L)),
                    bytes);
        }
        Group before = groups.getOrDefault(record.groupId(), Group.NONE);
        Group after;
        long growth;
        long highest = highestGrant;
        if (record instanceof GroupRecord.OfPartition claim) {
            highest = Math.max(highest, claim.value().map(GroupPartitionEntry::grant).orElse(0L));
            after =
                    new Group(
                            before.entry,
                            claim.value().isPresent()
                                    ? before.claims.plus(
                                            claim.partition().shared(), claim.value().get())
                                    : before.claims.minus(claim.partition()));
            growth =
                    size(claim.value())
                            - size(Optional.ofNullable(before.claims.get(claim.partition())));
        } else {
            after = new Group(((GroupRecord.OfGroup) record).value(), before.claims);
            highest =
                    Math.max(
                            highest,
                            after.entry
                                    .flatMap(GroupEntry::lease)
                                    .map(GroupLease::number)
                                    .orElse(0L));
            growth = size(record.groupId(), after.entry) - size(record.groupId(), before.entry);
        }
        return new GroupTable(
                after.isEmpty()
                        ? groups.minus(record.groupId())
                        : groups.plus(record.groupId(), after),
                writers,
                pending,
                countsAfter(record, before, after, growth),
                highest,
                bytes + growth);
    }

    private PositionCounts countsAfter(GroupRecord record, Group before, Group after, long growth) {
        if (record instanceof GroupRecord.OfPartition claim) {
            return growth == 0
                    ? counts
                    : counts.plus(after.creator(), growth)
                            .plus(claim.partition().topicId(), growth);
        }
        if (before.creator().equals(after.creator())) {
            return counts;
        }
        long held =
                after.claims.values().stream()
                        .mapToLong(each -> GroupHeapSizes.ofClaim(each.metadata()))
                        .sum();
        return counts.plus(before.creator(), -held).plus(after.creator(), held);
    }

    PositionCounts counts() {
        return counts;
    }

    private static long size(Optional<GroupPartitionEntry> claim) {
        return claim.isPresent() ? GroupHeapSizes.ofClaim(claim.get().metadata()) : 0;
    }

    private static long size(String groupId, Optional<GroupEntry> entry) {
        return entry.isPresent()
                ? GroupHeapSizes.ofGroup(groupId, entry.get().knownTopics())
                        + GroupHeapSizes.ofPast(entry.get().past())
                        + entry.get().lease().map(GroupLease::handoverBytes).orElse(0)
                : 0;
    }

    /** Returns an estimate of the heap that the table occupies. */
    public long bytes() {
        return bytes + writers.bytes() + pending.bytes();
    }

    public PendingOffsetTable pending() {
        return pending;
    }

    public WriterTable writers() {
        return writers;
    }

    /**
     * Returns the ids of all groups in ascending order, also of those whose own record is missing.
     */
    public NavigableSet<String> groupIds() {
        return groups.navigableKeySet();
    }

    /** Returns a group. Without its own record it does not exist, even if partitions are stored. */
    public Optional<GroupEntry> group(String groupId) {
        return groups.getOrDefault(groupId, Group.NONE).entry;
    }

    /** Returns the partitions of a group, or none if the group does not exist. */
    public SortedMap<PartitionId, GroupPartitionEntry> claims(String groupId) {
        Group group = groups.getOrDefault(groupId, Group.NONE);
        return group.entry.isPresent() ? group.claims : TreePMap.empty();
    }

    /** Returns the topics in which a group has partitions, without a look at each of those. */
    public List<TopicId> topicIds(String groupId) {
        Group group = groups.getOrDefault(groupId, Group.NONE);
        return Stream.iterate(
                        group.entry.isEmpty() || group.claims.isEmpty()
                                ? null
                                : group.claims.firstKey(),
                        Objects::nonNull,
                        first ->
                                group.claims.higherKey(
                                        new PartitionId(first.topicId(), Integer.MAX_VALUE)))
                .map(PartitionId::topicId)
                .toList();
    }

    /**
     * Returns whether a group has no lease, and holds nothing that a later member could read on
     * from.
     */
    public boolean isBare(String groupId) {
        return claims(groupId).isEmpty()
                && pending.of(groupId).isEmpty()
                && group(groupId)
                        .filter(entry -> entry.knownTopics().isEmpty() && entry.lease().isEmpty())
                        .isPresent();
    }

    public Optional<GroupPartitionEntry> claim(String groupId, PartitionId partition) {
        return Optional.ofNullable(claims(groupId).get(partition));
    }

    /** Returns the partitions that have a record, even if the group does not exist. */
    public Set<PartitionId> recorded(String groupId) {
        return groups.getOrDefault(groupId, Group.NONE).claims.keySet();
    }

    /**
     * Returns the highest grant or lease in the records, including those that were deleted since.
     */
    long highestGrant() {
        return highestGrant;
    }

    /** Compares the content, without the grants of deleted records. */
    @Override
    public boolean equals(Object other) {
        return other instanceof GroupTable that
                && groups.equals(that.groups)
                && writers.equals(that.writers)
                && pending.equals(that.pending);
    }

    @Override
    public int hashCode() {
        return Objects.hash(groups, writers, pending);
    }
}
