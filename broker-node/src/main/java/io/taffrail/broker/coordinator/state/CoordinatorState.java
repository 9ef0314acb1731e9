// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.cluster.MetadataImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * All that the coordinator of one partition of {@code __groups} knows, in one leader epoch.
 * Immutable.
 *
 * <p>Only the table is stored. Members, streams and renewals change with every heartbeat, so they
 * exist only in memory, and {@link #begin} makes cautious assumptions about them after a failover.
 *
 * @param table the last value of each key in the log. It changes only by records, so a replay gives
 *     the same table (G5).
 * @param rosters members of the groups, by group id. A group has members or a lease, never both
 *     (G19).
 * @param renewals last renewal of each lease, by group id. Each stored lease of a supported group
 *     has one.
 * @param memberBytes heap that members and leases need. It equals the sum of the bytes of all
 *     rosters and renewals.
 * @param seats the member of each open stream, by stream number. That member is in its group's
 *     roster and is connected on this stream. A stream without an entry was replaced or has ended,
 *     and its messages are ignored (G11).
 * @param lastGrant the last number given to a grant or lease. No stored one is higher, so the next
 *     number is new (G1). Its upper 32 bits are the leader epoch: a coordinator of epoch 7 counts
 *     from 7 × 2³² + 1, above all numbers of epoch 6, even those whose records were lost.
 * @param cleanUpMs next time at which to look for idle groups and writers
 */
public record CoordinatorState(
        GroupTable table,
        PMap<String, GroupRoster> rosters,
        PMap<String, GroupLeaseRenewal> renewals,
        long memberBytes,
        PMap<Long, StreamOwner> seats,
        MetadataImage metadata,
        long lastGrant,
        long cleanUpMs) {
    /** Member that a stream belongs to. */
    public record StreamOwner(String groupId, String memberId) {}

    /**
     * Returns the state in which a new coordinator begins. Every owner may still run, so it is
     * missing for a session timeout (G5). Every lease gets a full timeout (G19).
     *
     * @param table content of the complete log, up to the beginning of the leader epoch
     */
    public static CoordinatorState begin(
            GroupTable table,
            int leaderEpoch,
            MetadataImage metadata,
            DecisionTime now,
            GroupTimeouts timeouts) {
        PMap<String, GroupRoster> rosters = HashTreePMap.empty();
        PMap<String, GroupLeaseRenewal> renewals = HashTreePMap.empty();
        for (String groupId : table.groupIds()) {
            Optional<GroupEntry> group = table.group(groupId);
            if (group.isEmpty() || !group.get().isSupported()) {
                continue;
            }
            GroupRoster roster = missingOwners(table, groupId, metadata, now, timeouts);
            if (!roster.members().isEmpty()) {
                rosters = rosters.plus(groupId, roster);
            }
            if (group.get().lease().isPresent()) {
                GroupLease lease = group.get().lease().get();
                GroupLeaseRenewal renewal =
                        GroupLeaseRenewal.of(
                                LeaseReport.unknown(lease), now, lease.timeoutMs(timeouts));
                renewals = renewals.plus(groupId, renewal);
            }
        }
        return new CoordinatorState(
                table,
                rosters,
                renewals,
                rosters.values().stream().mapToLong(GroupRoster::bytes).sum()
                        + renewals.values().stream().mapToLong(GroupLeaseRenewal::bytes).sum(),
                HashTreePMap.empty(),
                metadata,
                // The log has higher grants if a coordinator of this epoch has failed before.
                Math.max((long) leaderEpoch << 32, table.highestGrant()),
                now.ms() + timeouts.cleanUpMs());
    }

    /**
     * Returns the state of a coordinator that starts again in the same leader epoch. It must not
     * give a grant twice (G1).
     *
     * @param grant last grant of the coordinator that failed
     */
    public CoordinatorState continuingAfter(long grant) {
        long last = Math.max(lastGrant, grant);
        for (String groupId : table.groupIds()) {
            for (GroupPartitionEntry claim : table.claims(groupId).values()) {
                last = Math.max(last, claim.grant());
            }
        }
        return new CoordinatorState(
                table, rosters, renewals, memberBytes, seats, metadata, last, cleanUpMs);
    }

    /**
     * Returns a member for each stored owner. Its topics are those in which it owns a partition.
     */
    private static GroupRoster missingOwners(
            GroupTable table,
            String groupId,
            MetadataImage metadata,
            DecisionTime now,
            GroupTimeouts timeouts) {
        TreeMap<String, SortedSet<String>> topics = new TreeMap<>();
        Map<String, Optional<String>> principals = new HashMap<>();
        for (var claim : table.claims(groupId).entrySet()) {
            if (claim.getValue().owner().isEmpty()) {
                continue;
            }
            String owner = claim.getValue().owner().get();
            principals.put(owner, claim.getValue().principal());
            SortedSet<String> read = topics.computeIfAbsent(owner, none -> new TreeSet<>());
            metadata.topic(claim.getKey().topicId())
                    .ifPresent(topic -> read.add(topic.topic().name()));
        }
        GroupRoster roster = GroupRoster.EMPTY;
        for (var owner : topics.entrySet()) {
            roster =
                    roster.with(
                            GroupMemberSession.missing(
                                    owner.getKey(),
                                    MemberJoinOptions.unknown(
                                            owner.getValue(), principals.get(owner.getKey())),
                                    now.ms() + timeouts.sessionMs()));
        }
        return roster;
    }

    /** Returns the members of a group. */
    public GroupRoster roster(String groupId) {
        return rosters.getOrDefault(groupId, GroupRoster.EMPTY);
    }

    /** Returns the holder's view of a group, or empty if it is not leased. */
    public Optional<LeaseReport> report(String groupId) {
        return Optional.ofNullable(renewals.get(groupId)).map(GroupLeaseRenewal::report);
    }

    /** Returns the number of a group's members, which its holder reports if it is leased. */
    public int memberCount(String groupId) {
        return report(groupId)
                .map(LeaseReport::memberCount)
                .orElse(roster(groupId).members().size());
    }

    /** Returns whether members want partitions for whose positions there was no room (G18). */
    public boolean waitsForRoom(String groupId) {
        GroupRoster roster = roster(groupId);
        return roster.seeking().isEmpty()
                && roster.all().stream()
                        .filter(GroupMemberSession::connected)
                        .flatMap(member -> member.terms().topics().stream())
                        .distinct()
                        .flatMap(name -> metadata.topic(name).stream())
                        .flatMap(topic -> topic.partitions().stream())
                        .map(entry -> new PartitionId(entry.topicId(), entry.partition()))
                        .anyMatch(partition -> table.claim(groupId, partition).isEmpty());
    }

    /** Returns a group, unless it is kept only for its generation, which users do not see (G19). */
    public Optional<GroupEntry> shownGroup(String groupId) {
        Optional<GroupEntry> group = table.group(groupId);
        boolean isHidden =
                group.isPresent()
                        && group.get().past().generation() != 0
                        && table.isBare(groupId)
                        && roster(groupId).members().isEmpty();
        return isHidden ? Optional.empty() : group;
    }

    /** Returns a group that this build can serve. */
    public Optional<GroupEntry> group(String groupId) {
        return table.group(groupId).filter(GroupEntry::isSupported);
    }

    public int leaderEpoch() {
        return (int) (lastGrant >>> 32);
    }
}
