// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks of the committed log and of the processed records: invariants 1, 3 and 4 of
 * docs/internals/groups.md. Receives each batch once, when it is committed.
 */
public final class GroupChecks {
    /**
     * Records of one decision.
     *
     * @param reset partitions that were reset, and whose records must be processed again
     * @param skipped partitions whose positions another program moved forward
     * @param assigned grants that the decision sends to members
     */
    public record Batch(
            List<GroupRecord> records,
            Set<PartitionId> reset,
            Set<PartitionId> skipped,
            List<GroupPartitionPosition> assigned) {
        public static Batch of(List<CoordinatorEvent> events, CoordinatorResult decision) {
            Set<PartitionId> reset = new HashSet<>();
            Set<PartitionId> skipped = new HashSet<>();
            for (int i = 0; i < events.size(); i++) {
                if (decision.replies().get(i) instanceof CoordinatorReply.Reset) {
                    reset.addAll(((CoordinatorEvent.Reset) events.get(i)).positions().keySet());
                } else if (events.get(i) instanceof CoordinatorEvent.Commit commit
                        && commit.positions().get(0).grant() == 0
                        && isStored(decision.replies().get(i))) {
                    skipped.add(commit.positions().get(0).partition());
                }
            }
            List<GroupPartitionPosition> assigned = new ArrayList<>();
            for (MemberMessage message : decision.messages()) {
                if (message instanceof MemberMessage.Changed changed) {
                    assigned.addAll(changed.assigned());
                }
            }
            return new Batch(decision.records(), reset, skipped, assigned);
        }
    }

    static boolean isStored(CoordinatorReply reply) {
        return reply instanceof CoordinatorReply.Committed committed
                && committed.results().get(0).isEmpty();
    }

    /** Position from which on every record must be processed, under this grant or a later one. */
    private record Base(long offset, long grant) {}

    /** Grant in a partition. */
    private record Use(PartitionId partition, long grant) {}

    private final Predicate<PartitionId> exists;
    private final Map<Use, String> owners = new HashMap<>();
    private final Set<Use> replacedAtOnce = new HashSet<>();
    private final Map<PartitionId, GroupPartitionEntry> last = new HashMap<>();
    private final Map<PartitionId, Base> bases = new HashMap<>();
    private final Map<PartitionId, Map<Long, Long>> processed = new HashMap<>();
    private GroupTable committed = GroupTable.EMPTY;

    /**
     * @param exists whether a partition exists in truth, whatever the coordinator knows
     */
    public GroupChecks(Predicate<PartitionId> exists) {
        this.exists = exists;
    }

    /** Called when a member starts at a position that it was assigned. */
    public void assigned(GroupPartitionPosition progress) {
        Use use = new Use(progress.partition(), progress.grant());
        check(
                owners.containsKey(use) || replacedAtOnce.contains(use),
                "G6: %s was assigned, but is not committed",
                progress);
        bases.putIfAbsent(
                progress.partition(), new Base(progress.position().offset(), progress.grant()));
    }

    public void processed(PartitionId partition, long grant, long offset) {
        processed
                .computeIfAbsent(partition, none -> new HashMap<>())
                .merge(offset, grant, Math::max);
    }

    /** Returns the content of the committed log. */
    public GroupTable table() {
        return committed;
    }

    public void committed(Batch batch) {
        for (GroupRecord record : batch.records()) {
            committed = committed.apply(record);
            if (record instanceof GroupRecord.OfPartition claim) {
                committed(claim.partition(), claim.value(), batch);
                noteReplaced(claim, batch.assigned());
            }
        }
    }

    /** Notes the grants that a later event of the same decision has replaced or deleted (G6). */
    private void noteReplaced(
            GroupRecord.OfPartition record, List<GroupPartitionPosition> assigned) {
        for (GroupPartitionPosition sent : assigned) {
            if (sent.partition().equals(record.partition())
                    && record.value().filter(claim -> claim.grant() <= sent.grant()).isEmpty()) {
                replacedAtOnce.add(new Use(sent.partition(), sent.grant()));
            }
        }
    }

    private void committed(
            PartitionId partition, Optional<GroupPartitionEntry> value, Batch batch) {
        if (value.isEmpty()) {
            check(!exists.test(partition), "the position of %s was deleted", partition);
            last.remove(partition);
            return;
        }
        GroupPartitionEntry claim = value.get();
        claim.owner().ifPresent(owner -> checkOwner(new Use(partition, claim.grant()), owner));
        GroupPartitionEntry before = last.put(partition, claim);
        if (before != null) {
            check(before.grant() <= claim.grant(), "grants of %s go back", partition);
        }
        if (!claim.hasPosition()) {
            return;
        }
        long offset = claim.position().offset();
        if (batch.reset().contains(partition)) {
            processed.remove(partition);
            bases.put(partition, new Base(offset, claim.grant()));
        } else if (batch.skipped().contains(partition)) {
            bases.put(partition, new Base(offset, claim.grant()));
        } else {
            check(
                    before == null
                            || !before.hasPosition()
                            || !before.position().isAfter(claim.position()),
                    "the position of %s went back from %s to %s",
                    partition,
                    before,
                    claim);
            bases.putIfAbsent(partition, new Base(offset, claim.grant()));
        }
        checkProcessed(partition, offset);
    }

    private void checkOwner(Use use, String owner) {
        String first = owners.putIfAbsent(use, owner);
        check(
                first == null || first.equals(owner),
                "%s belongs to %s and to %s",
                use,
                first,
                owner);
    }

    private void checkProcessed(PartitionId partition, long position) {
        Base base = bases.get(partition);
        Map<Long, Long> grants = processed.getOrDefault(partition, Map.of());
        for (long offset = base.offset; offset < position; offset++) {
            check(
                    grants.getOrDefault(offset, -1L) >= base.grant,
                    "record %d of %s was skipped: the position is %d",
                    offset,
                    partition,
                    position);
        }
        bases.put(partition, new Base(position, base.grant));
    }

    /** Checks a commit that is acknowledged now, right after its records were committed. */
    public void acknowledged(String groupId, GroupPartitionPosition progress) {
        check(
                !exists.test(progress.partition())
                        || committed
                                .claim(groupId, progress.partition())
                                .filter(claim -> !progress.position().isAfter(claim.position()))
                                .isPresent(),
                "the acknowledged commit %s is not stored",
                progress);
    }
}
