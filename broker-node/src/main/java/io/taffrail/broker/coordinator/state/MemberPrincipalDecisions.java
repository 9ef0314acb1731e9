// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Collection;
import java.util.Optional;

/**
 * Binds the member ids and partition grants of a consumer group to the principal that received
 * them, so that no other principal can use them (G17).
 *
 * <p>Neither is a secret. A client could read a member id with {@code DescribeGroup} and replace
 * that member, or guess its grant and commit past its records.
 */
public final class MemberPrincipalDecisions {
    private MemberPrincipalDecisions() {}

    /** Returns whether both are known and differ. A broker without security names no principal. */
    public static boolean differ(Optional<String> one, Optional<String> other) {
        return one.isPresent() && other.isPresent() && !one.equals(other);
    }

    /** Returns the principal that may use the grant of a claim. */
    public static Optional<String> of(
            CoordinatorResultBuilder draft, String groupId, GroupPartitionEntry claim) {
        Optional<GroupMemberSession> owner = claim.owner().flatMap(draft.roster(groupId)::member);
        return owner.isPresent() ? owner.get().terms().principal() : claim.principal();
    }

    /** Returns a claim that a member owns under this grant. */
    public static GroupPartitionEntry granted(
            GroupPartitionEntry claim, GroupMemberSession owner, long grant) {
        return claim.ownedBy(owner.id(), owner.terms().principal(), grant);
    }

    /**
     * Stores the principals of owners that got their partitions without one. Stored data: all
     * owners in format 2 did.
     */
    public static void store(
            CoordinatorResultBuilder draft, String groupId, Collection<PartitionId> partitions) {
        for (PartitionId partition : partitions) {
            GroupPartitionEntry claim = draft.table().claim(groupId, partition).orElseThrow();
            claim.owner()
                    .flatMap(draft.roster(groupId)::member)
                    .map(owner -> granted(claim, owner, claim.grant()))
                    .ifPresent(bound -> draft.put(groupId, partition, bound));
        }
    }
}
