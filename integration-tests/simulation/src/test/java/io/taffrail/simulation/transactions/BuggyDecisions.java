// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Planted bugs of the coordinator. They change what its real decisions see, or what they return.
 */
final class BuggyDecisions {
    private final ModelWorld world;

    BuggyDecisions(ModelWorld world) {
        this.world = world;
    }

    CoordinatorResult decide(
            CoordinatorState state,
            CoordinatorEvent event,
            BiFunction<CoordinatorState, CoordinatorEvent, CoordinatorResult> real) {
        CoordinatorResult decision = real.apply(misled(state, event), misunderstood(state, event));
        if (event instanceof CoordinatorEvent.Resolve) {
            boolean tombstones = world.has(TransactionBug.UNKNOWN_WITHOUT_WRITE);
            if (tombstones || world.has(TransactionBug.TIMEOUT_WITHOUT_CLOSE)) {
                return writing(
                        state,
                        decision,
                        decision.records().stream()
                                .filter(record ->
                                        ((GroupRecord.OfWriter) record).value().isEmpty()
                                                != tombstones)
                                .toList());
            }
        }
        if (event instanceof CoordinatorEvent.Tick
                && world.has(TransactionBug.FORGET_WITH_SHARES)) {
            List<GroupRecord> records = new ArrayList<>(decision.records());
            state.table()
                    .writers()
                    .all()
                    .forEach((id, writer) -> {
                        if (!writer.isOpen() && !writer.unmarked().isEmpty()) {
                            records.add(new GroupRecord.OfWriter(id, Optional.empty()));
                        }
                    });
            return writing(state, decision, records);
        }
        return decision;
    }

    private CoordinatorState misled(CoordinatorState state, CoordinatorEvent event) {
        if (!(event instanceof CoordinatorEvent.Transact transact)
                || !world.has(TransactionBug.COMMIT_AFTER_CLOSE)) {
            return state;
        }
        Optional<WriterEntry> reopened =
                state.table()
                        .writers()
                        .find(transact.writerId())
                        .map(writer ->
                                new WriterEntry(
                                        writer.terms(),
                                        writer.committedCount(),
                                        writer.digest(),
                                        Optional.empty(),
                                        writer.usedTimeMs(),
                                        writer.unmarked(),
                                        Optional.empty(),
                                        writer.unknown()));
        return with(
                state,
                state.table().apply(new GroupRecord.OfWriter(transact.writerId(), reopened)));
    }

    private CoordinatorEvent misunderstood(CoordinatorState state, CoordinatorEvent event) {
        if (event instanceof CoordinatorEvent.Transact transact) {
            return new CoordinatorEvent.Transact(
                    transact.groupId(),
                    transact.writerId(),
                    number(state, transact),
                    world.has(TransactionBug.NO_DIGEST) ? "" : transact.digest(),
                    transact.shares(),
                    transact.moves().stream().map(move -> misunderstood(state, move)).toList(),
                    transact.failure(),
                    transact.principal());
        }
        if (event instanceof CoordinatorEvent.OpenWriter open) {
            WriterOptions terms = open.terms();
            return new CoordinatorEvent.OpenWriter(
                    open.writerId(),
                    new WriterOptions(
                            terms.groupId(),
                            world.has(TransactionBug.OPEN_DOES_NOT_FENCE) ? "" : terms.name(),
                            world.has(TransactionBug.REPLACES_IGNORED) ? 0 : terms.replaces(),
                            terms.memberId(),
                            terms.timeoutMs(),
                            Optional.empty(),
                            0));
        }
        return event instanceof CoordinatorEvent.MetadataChanged changed
                        && world.has(TransactionBug.OLD_METADATA_DELETES_SHARES)
                ? new CoordinatorEvent.MetadataChanged(changed.image(), true)
                : event;
    }

    private int number(CoordinatorState state, CoordinatorEvent.Transact transact) {
        int next =
                state.table()
                        .writers()
                        .find(transact.writerId())
                        .map(WriterEntry::committedCount)
                        .orElse(0);
        if (world.has(TransactionBug.COMMIT_SKIPS_NUMBER)) {
            return Math.min(transact.number(), next);
        }
        return world.has(TransactionBug.COMMIT_IGNORES_NUMBER) ? next : transact.number();
    }

    private TransactionOffset misunderstood(CoordinatorState state, TransactionOffset move) {
        GroupPartitionPosition to = move.to();
        if (world.has(TransactionBug.NO_GRANT_CHECK)) {
            long grant =
                    state.table()
                            .claim(ModelCluster.GROUP, to.partition())
                            .map(GroupPartitionEntry::grant)
                            .orElse(to.grant());
            return new TransactionOffset(
                    new GroupPartitionPosition(
                            to.topic(), to.partition(), grant, to.position(), to.metadata()),
                    move.fromOffset(),
                    move.gapEndOffset());
        }
        return world.has(TransactionBug.NO_FROM_CHECK)
                ? new TransactionOffset(to, 0, Long.MAX_VALUE)
                : move;
    }

    /** Returns the decision with other records. */
    private static CoordinatorResult writing(
            CoordinatorState before, CoordinatorResult decision, List<GroupRecord> records) {
        GroupTable table = before.table();
        for (GroupRecord record : records) {
            table = table.apply(record);
        }
        return new CoordinatorResult(
                with(decision.next(), table),
                records,
                decision.messages(),
                decision.replies(),
                decision.heartbeats(),
                decision.queries());
    }

    private static CoordinatorState with(CoordinatorState state, GroupTable table) {
        return new CoordinatorState(
                table,
                state.rosters(),
                state.renewals(),
                state.memberBytes(),
                state.seats(),
                state.metadata(),
                state.lastGrant(),
                state.cleanUpMs());
    }
}
