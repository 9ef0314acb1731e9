// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupMemberSession;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.MemberPrincipalDecisions;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.group.Assignor;
import io.taffrail.model.group.BalancedAssignment;
import io.taffrail.model.group.BalancedAssignment.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Rebalances a consumer group: it computes which member should own each partition, and moves the
 * partitions there. A free partition gets its new owner at once. An owned one is revoked first
 * (G3). Members that are disconnected keep their partitions, but get no more.
 *
 * <p>For example, A has committed 50 and is processing the records up to 80 when B joins. If B got
 * the partition now, both would process 50 to 80. So this round only asks A for it. A releases it
 * at 80, which causes another round, and that gives B the free partition at 80.
 *
 * <p>The target is neither stored nor remembered. Each round computes it from the present owners
 * and members, so a new coordinator has no half-finished plan to recover (G5).
 */
public final class PartitionAssignment {
    private final CoordinatorResultBuilder draft;
    private final String groupId;
    private final Map<String, List<GroupPartitionPosition>> revoked = new TreeMap<>();
    private final Map<String, List<GroupPartitionPosition>> assigned = new TreeMap<>();

    private PartitionAssignment(CoordinatorResultBuilder draft, String groupId) {
        this.draft = draft;
        this.groupId = groupId;
    }

    public static void share(CoordinatorResultBuilder draft, String groupId) {
        draft.put(
                groupId,
                draft.roster(groupId).shared(draft.now().ms() + draft.timeouts().shareMs()));
        new PartitionAssignment(draft, groupId).run();
    }

    private void run() {
        Map<String, SortedSet<String>> readers = new TreeMap<>();
        int votesForRange = 0;
        for (GroupMemberSession member : draft.roster(groupId).all()) {
            if (member.connected()) {
                readers.put(member.id(), member.terms().topics());
                votesForRange += member.terms().assignor() == Assignor.RANGE ? 1 : -1;
            }
        }
        if (readers.isEmpty()) {
            return;
        }
        Assignor assignor = votesForRange > 0 ? Assignor.RANGE : Assignor.UNIFORM;
        Map<PartitionId, String> target = BalancedAssignment.of(readers, items(readers), assignor);
        for (var claim : draft.table().claims(groupId).entrySet()) {
            move(claim.getKey(), claim.getValue(), Optional.ofNullable(target.get(claim.getKey())));
        }
        for (GroupMemberSession member : List.copyOf(draft.roster(groupId).all())) {
            tell(member);
        }
    }

    /** Returns the partitions that can be assigned, with the members that will keep them. */
    private List<Item<PartitionId>> items(Map<String, SortedSet<String>> readers) {
        List<Item<PartitionId>> items = new ArrayList<>();
        for (var claim : draft.table().claims(groupId).entrySet()) {
            Optional<TopicImage> topic = draft.metadata().topic(claim.getKey().topicId());
            Optional<GroupMemberSession> owner = owner(claim.getValue());
            boolean reserved = owner.isPresent() && !owner.get().connected();
            if (draft.exists(claim.getKey()) && claim.getValue().hasPosition() && !reserved) {
                String name = topic.orElseThrow().topic().name();
                items.add(
                        new Item<>(
                                claim.getKey(),
                                name,
                                claim.getKey().partition(),
                                owner.filter(member -> !isRevoked(member, claim.getKey()))
                                        .map(GroupMemberSession::id)
                                        .filter(id -> readers.get(id).contains(name))));
            }
        }
        return items;
    }

    private Optional<GroupMemberSession> owner(GroupPartitionEntry claim) {
        return claim.owner().flatMap(draft.roster(groupId)::member);
    }

    private static boolean isRevoked(GroupMemberSession member, PartitionId partition) {
        return member.revoked().containsKey(partition);
    }

    /**
     * Takes a partition one step towards its target: assigns it if it is free, or else revokes it.
     */
    private void move(PartitionId partition, GroupPartitionEntry claim, Optional<String> target) {
        Optional<GroupMemberSession> owner = owner(claim);
        if (owner.isEmpty()) {
            target.ifPresent(memberId -> assign(partition, claim, memberId));
        } else if (owner.get().connected()
                && draft.exists(partition) // otherwise the metadata is old, or the topic deleted
                && !isRevoked(owner.get(), partition)
                && !target.equals(claim.owner())) {
            revoked.computeIfAbsent(owner.get().id(), none -> new ArrayList<>())
                    .add(draft.progress(partition, claim));
        }
    }

    private void assign(PartitionId partition, GroupPartitionEntry claim, String memberId) {
        check(claim.hasPosition(), "%s is assigned before its start is known", partition);
        GroupMemberSession next = draft.roster(groupId).member(memberId).orElseThrow();
        GroupPartitionEntry granted =
                MemberPrincipalDecisions.granted(claim, next, draft.nextGrant());
        draft.put(groupId, partition, granted);
        assigned.computeIfAbsent(memberId, none -> new ArrayList<>())
                .add(draft.progress(partition, granted));
    }

    /**
     * Sends a member all its changes in one message, and starts the timeouts of its revocations.
     */
    private void tell(GroupMemberSession member) {
        List<GroupPartitionPosition> toRelease = revoked.getOrDefault(member.id(), List.of());
        List<GroupPartitionPosition> granted = assigned.getOrDefault(member.id(), List.of());
        if (toRelease.isEmpty() && granted.isEmpty()) {
            return;
        }
        var revocations = member.revoked();
        for (GroupPartitionPosition partition : toRelease) {
            revocations =
                    revocations.plus(
                            partition.partition(),
                            draft.now().ms() + member.terms().releaseTimeoutMs());
        }
        draft.put(
                groupId,
                draft.roster(groupId).with(member.withRevoked(revocations).given(granted)));
        draft.send(
                new MemberMessage.Changed(
                        member.stream(), Optional.empty(), List.of(), toRelease, granted));
    }
}
