// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRoster;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.broker.groups.decide.GroupLeaseDecisions;
import io.taffrail.broker.groups.decide.OffsetCommitDecisions;
import io.taffrail.broker.groups.decide.OffsetExpiryDecisions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Checks and stores the positions that a transaction commits for its consumer group (T6). Each must
 * come from a client that may commit it, and must continue the stored position. All are checked
 * before the first is stored.
 *
 * <p>For example, a transaction holds the output for the input from offset 100 up to 120. It
 * commits if the group is at 100. If the group is at 110, another transaction has already produced
 * the output for ten of these records, so this one is aborted. A plain commit would accept 120,
 * because it is later.
 */
final class TransactionOffsetDecisions {
    private TransactionOffsetDecisions() {}

    /** Returns why the transaction must be aborted. */
    static Optional<LogFailure> refusal(
            CoordinatorResultBuilder draft, CoordinatorEvent.Transact event) {
        Map<PartitionId, Long> moved = new HashMap<>();
        for (TransactionOffset move : event.moves()) {
            GroupPartitionPosition to = move.to();
            Optional<LogFailure> refusal =
                    GroupLeaseDecisions.refusal(draft, event.groupId(), LogError.GROUP_NOT_EMPTY);
            if (refusal.isEmpty()) {
                refusal =
                        OffsetCommitDecisions.refusalOfSender(
                                draft, event.groupId(), to, event.principal());
            }
            if (refusal.isPresent()) {
                return refusal;
            }
            // A second move in one partition must continue the first, which is not stored yet.
            Long earlier = moved.put(to.partition(), to.position().offset());
            OptionalLong stored =
                    earlier != null ? OptionalLong.of(earlier) : storedOffset(draft, event, to);
            if (stored.isPresent() && !move.continues(stored.getAsLong())) {
                return Optional.of(positionMoved(move, stored.getAsLong()));
            }
        }
        return Optional.empty();
    }

    private static OptionalLong storedOffset(
            CoordinatorResultBuilder draft,
            CoordinatorEvent.Transact event,
            GroupPartitionPosition progress) {
        Optional<GroupPartitionEntry> claim = claim(draft, event, progress);
        return claim.isPresent() && claim.get().hasPosition()
                ? OptionalLong.of(claim.get().position().offset())
                : OptionalLong.empty();
    }

    private static LogFailure positionMoved(TransactionOffset move, long storedOffset) {
        GroupPartitionPosition to = move.to();
        return LogFailure.of(
                        LogError.TRANSACTION_ABORTED,
                        "expected the group at offset %d of %s-%d, found it at %d"
                                .formatted(
                                        move.fromOffset(),
                                        to.topic(),
                                        to.partition().partition(),
                                        storedOffset))
                .with("cause", "POSITION_MOVED");
    }

    /** Returns the bytes that the positions add to the table. */
    static long growth(CoordinatorResultBuilder draft, CoordinatorEvent.Transact event) {
        Map<PartitionId, Long> growth = new HashMap<>();
        for (TransactionOffset move : event.moves()) {
            long before =
                    claim(draft, event, move.to())
                            .map(claim -> GroupHeapSizes.ofClaim(claim.metadata()))
                            .orElse(0L);
            growth.put(
                    move.to().partition(), GroupHeapSizes.ofClaim(move.to().metadata()) - before);
        }
        return growth.values().stream().mapToLong(Long::longValue).sum();
    }

    static void store(CoordinatorResultBuilder draft, CoordinatorEvent.Transact event) {
        long nowMs = draft.now().wallMs();
        for (TransactionOffset move : event.moves()) {
            GroupPartitionPosition to = move.to();
            Optional<GroupPartitionEntry> before = claim(draft, event, to);
            draft.create(event.groupId(), OptionalLong.of(nowMs));
            GroupPartitionEntry claim =
                    before.orElseGet(
                            () -> GroupPartitionEntry.startingAt(draft.nextGrant(), to.position()));
            draft.put(
                    event.groupId(),
                    to.partition(),
                    claim.committed(to.position(), to.metadata(), nowMs));
            OffsetExpiryDecisions.renew(draft, event.groupId(), to.partition());
            if (before.filter(GroupPartitionEntry::hasPosition).isEmpty()) {
                draft.share(event.groupId(), GroupRoster.RebalanceNeed.SOON);
            }
        }
    }

    private static Optional<GroupPartitionEntry> claim(
            CoordinatorResultBuilder draft,
            CoordinatorEvent.Transact event,
            GroupPartitionPosition progress) {
        return draft.table().claim(event.groupId(), progress.partition());
    }
}
