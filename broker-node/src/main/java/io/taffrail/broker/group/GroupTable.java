// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Content of the coordinator's log: the last value of each key. Only {@link #apply} changes it, in
 * normal operation and in replay (G5). Immutable.
 */
public final class GroupTable {
    public static final GroupTable EMPTY =
            new GroupTable(TreePMap.empty(), WriterTable.EMPTY, PendingTable.EMPTY, 0, 0);

    private final PMap<String, Group> groups;
    private final WriterTable writers;
    private final PendingTable pending;
    private final long highestGrant;
    private final long bytes;

    private record Group(Optional<GroupEntry> entry, PSortedMap<PartitionId, Claim> claims) {
        static final Group NONE = new Group(Optional.empty(), TreePMap.empty());

        boolean isEmpty() {
            return entry.isEmpty() && claims.isEmpty();
        }
    }

    private GroupTable(
            PMap<String, Group> groups,
            WriterTable writers,
            PendingTable pending,
            long highestGrant,
            long bytes) {
        this.pending = pending;
        this.writers = writers;
        this.groups = groups;
        this.highestGrant = highestGrant;
        this.bytes = bytes;
    }

    /** Returns the table after one more record. */
    public GroupTable apply(GroupRecord record) {
        if (record instanceof GroupRecord.OfWriter writer) {
            return new GroupTable(groups, writers.apply(writer), pending, highestGrant, bytes);
        }
        if (record instanceof GroupRecord.OfPending staged) {
            return new GroupTable(
                    groups,
                    writers,
                    pending.apply(staged),
                    Math.max(highestGrant, staged.value().map(Pending::grant).orElse(0L)),
                    bytes);
        }
        Group before = groups.getOrDefault(record.groupId(), Group.NONE);
        Group after;
        long growth;
        long highest = highestGrant;
        if (record instanceof GroupRecord.OfPartition claim) {
            highest = Math.max(highest, claim.value().map(Claim::grant).orElse(0L));
            after =
                    new Group(
                            before.entry,
                            claim.value().isPresent()
                                    ? before.claims.plus(claim.partition(), claim.value().get())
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
                highest,
                bytes + growth);
    }

    private static long size(Optional<Claim> claim) {
        return claim.isPresent() ? Sizes.ofClaim(claim.get().metadata()) : 0;
    }

    private static long size(String groupId, Optional<GroupEntry> entry) {
        return entry.isPresent()
                ? Sizes.ofGroup(groupId, entry.get().knownTopics())
                        + entry.get().lease().map(GroupLease::handoverBytes).orElse(0)
                : 0;
    }

    /** Returns an estimate of the heap that the table occupies. */
    public long bytes() {
        return bytes + writers.bytes() + pending.bytes();
    }

    public PendingTable pending() {
        return pending;
    }

    public WriterTable writers() {
        return writers;
    }

    /**
     * Returns the ids of all groups in ascending order, also of those whose own record is missing.
     */
    public Set<String> groupIds() {
        return Collections.unmodifiableSet(groups.keySet());
    }

    /** Returns a group. Without its own record it does not exist, even if partitions are stored. */
    public Optional<GroupEntry> group(String groupId) {
        return groups.getOrDefault(groupId, Group.NONE).entry;
    }

    /** Returns the partitions of a group, or none if the group does not exist. */
    public SortedMap<PartitionId, Claim> claims(String groupId) {
        Group group = groups.getOrDefault(groupId, Group.NONE);
        return group.entry.isPresent() ? group.claims : TreePMap.empty();
    }

    public Optional<Claim> claim(String groupId, PartitionId partition) {
        return Optional.ofNullable(claims(groupId).get(partition));
    }

    /** Returns the partitions that have a record, even if the group does not exist. */
    Set<PartitionId> recorded(String groupId) {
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
