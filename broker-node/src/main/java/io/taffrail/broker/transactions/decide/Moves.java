// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import io.taffrail.broker.coordinator.state.Claim;
import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.Move;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.Progress;
import io.taffrail.broker.coordinator.state.Roster;
import io.taffrail.broker.coordinator.state.Sizes;
import io.taffrail.broker.groups.decide.Commits;
import io.taffrail.broker.groups.decide.Expiry;
import io.taffrail.broker.groups.decide.Leases;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decisions about the positions of a transaction (T6). All are checked before the first is stored.
 */
final class Moves {

    private Moves() {}

    /** Returns why the transaction must be aborted. */
    static Optional<LogFailure> refusal(Draft draft, Event.Transact event) {
        Map<PartitionId, Long> moved = new HashMap<>();
        for (Move move : event.moves()) {
            Progress to = move.to();
            Optional<LogFailure> refusal =
                    Leases.refusal(draft, event.groupId(), LogError.GROUP_NOT_EMPTY)
                            .or(() ->
                                    Commits.refusalOfSender(
                                            draft, event.groupId(), to, event.principal()));
            if (refusal.isPresent()) {
                return refusal;
            }
            Optional<Long> stored =
                    Optional.ofNullable(moved.put(to.partition(), to.position().offset()))
                            .or(() ->
                                    claim(draft, event, to)
                                            .filter(Claim::hasPosition)
                                            .map(claim -> claim.position().offset()));
            if (stored.isPresent() && !move.continues(stored.get())) {
                return Optional.of(
                        LogFailure.of(
                                        LogError.TRANSACTION_ABORTED,
                                        "expected the group at offset %d of %s-%d, found it at %d"
                                                .formatted(
                                                        move.fromOffset(),
                                                        to.topic(),
                                                        to.partition().partition(),
                                                        stored.get()))
                                .with("cause", "POSITION_MOVED"));
            }
        }
        return Optional.empty();
    }

    /** Returns the bytes that the positions add to the table. */
    static long growth(Draft draft, Event.Transact event) {
        Map<PartitionId, Long> growth = new HashMap<>();
        for (Move move : event.moves()) {
            long before =
                    claim(draft, event, move.to())
                            .map(claim -> Sizes.ofClaim(claim.metadata()))
                            .orElse(0L);
            growth.put(move.to().partition(), Sizes.ofClaim(move.to().metadata()) - before);
        }
        return growth.values().stream().mapToLong(Long::longValue).sum();
    }

    static void store(Draft draft, Event.Transact event) {
        long nowMs = draft.now().wallMs();
        for (Move move : event.moves()) {
            Progress to = move.to();
            Optional<Claim> before = claim(draft, event, to);
            draft.create(event.groupId(), OptionalLong.of(nowMs));
            Claim claim =
                    before.orElseGet(() -> Claim.startingAt(draft.nextGrant(), to.position()));
            draft.put(
                    event.groupId(),
                    to.partition(),
                    claim.committed(to.position(), to.metadata(), nowMs));
            Expiry.renew(draft, event.groupId(), to.partition());
            if (before.filter(Claim::hasPosition).isEmpty()) {
                draft.share(event.groupId(), Roster.Share.SOON);
            }
        }
    }

    private static Optional<Claim> claim(Draft draft, Event.Transact event, Progress progress) {
        return draft.table().claim(event.groupId(), progress.partition());
    }
}
