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
 * State of the coordinator of one partition of the groups' topic, in one leader epoch. Immutable.
 *
 * @param table what the log holds
 * @param rosters members of the groups, by group id
 * @param renewals last renewal of each stored lease, by group id
 * @param memberBytes sum of the bytes of rosters and renewals
 * @param seats member of each open stream
 * @param lastGrant last grant that was given; the leader epoch is in the upper 32 bits
 * @param cleanUpMs time at which idle groups are looked for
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
            if (table.group(groupId).filter(GroupEntry::isSupported).isPresent()) {
                GroupRoster roster = missingOwners(table, groupId, metadata, now, timeouts);
                if (!roster.members().isEmpty()) {
                    rosters = rosters.plus(groupId, roster);
                }
                Optional<GroupLease> lease = table.group(groupId).flatMap(GroupEntry::lease);
                if (lease.isPresent()) {
                    renewals =
                            renewals.plus(
                                    groupId,
                                    GroupLeaseRenewal.of(
                                            LeaseReport.unknown(lease.get()),
                                            now,
                                            lease.get().timeoutMs(timeouts)));
                }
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
                // Higher if a coordinator of this epoch has failed, and begins again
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

    private static GroupRoster missingOwners(
            GroupTable table,
            String groupId,
            MetadataImage metadata,
            DecisionTime now,
            GroupTimeouts timeouts) {
        TreeMap<String, SortedSet<String>> topics = new TreeMap<>();
        Map<String, Optional<String>> principals = new HashMap<>();
        for (var claim : table.claims(groupId).entrySet()) {
            if (claim.getValue().owner().isPresent()) {
                principals.put(claim.getValue().owner().get(), claim.getValue().principal());
                SortedSet<String> read =
                        topics.computeIfAbsent(
                                claim.getValue().owner().get(), none -> new TreeSet<>());
                metadata.topic(claim.getKey().topicId())
                        .ifPresent(topic -> read.add(topic.topic().name()));
            }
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
        return table.group(groupId)
                .filter(group ->
                        group.past().generation() == 0
                                || !table.isBare(groupId)
                                || !roster(groupId).members().isEmpty());
    }

    /** Returns a group that this build can serve. */
    public Optional<GroupEntry> group(String groupId) {
        return table.group(groupId).filter(GroupEntry::isSupported);
    }

    public int leaderEpoch() {
        return (int) (lastGrant >>> 32);
    }
}
