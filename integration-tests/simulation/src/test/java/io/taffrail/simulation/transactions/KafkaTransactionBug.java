// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** Bugs that can be planted in the coordinators of staged writers. */
enum KafkaTransactionBug {
    NONE,
    /** K2: a request ends the transaction that is open, whatever its number. */
    ANY_NUMBER,
    /** K5: the next transaction does not wait for the markers. */
    EARLY_ANSWER,
    /** K6: an inquiry aborts the share of a live transaction. */
    ABORT_FOR_AN_OPEN_WRITER,
    /** K8: a commit drops pending positions. */
    PENDING_IGNORED,
    /** K8: an abort applies them. */
    PENDING_ALWAYS_APPLIED;

    CoordinatorRules rules() {
        return new CoordinatorRules() {
            @Override
            public CoordinatorState begin(
                    GroupTable table,
                    int leaderEpoch,
                    MetadataImage metadata,
                    DecisionTime now,
                    GroupTimeouts timeouts) {
                return PROTOCOL.begin(table, leaderEpoch, metadata, now, timeouts);
            }

            @Override
            public CoordinatorResult decide(
                    CoordinatorState state,
                    List<CoordinatorEvent> events,
                    DecisionTime now,
                    GroupTimeouts timeouts,
                    CoordinatorMemoryBudget room) {
                List<CoordinatorEvent> changed =
                        new ArrayList<>(
                                events.stream().map(event -> change(state, event)).toList());
                events.forEach(event -> changed.addAll(sequel(state, event)));
                CoordinatorResult made = PROTOCOL.decide(state, changed, now, timeouts, room);
                return new CoordinatorResult(
                        made.next(),
                        made.records(),
                        made.messages(),
                        IntStream.range(0, events.size())
                                .mapToObj(i -> reply(events.get(i), made.replies().get(i)))
                                .toList(),
                        made.heartbeats(),
                        made.queries());
            }
        };
    }

    private static Optional<KafkaTransaction> stageOf(CoordinatorState state, long writerId) {
        return state.table().writers().find(writerId).flatMap(WriterEntry::stage);
    }

    private CoordinatorEvent change(CoordinatorState state, CoordinatorEvent event) {
        if (this == ANY_NUMBER && event instanceof KafkaTransactionEvent.End end) {
            return new KafkaTransactionEvent.End(
                    end.writerId(),
                    end.groupId(),
                    OptionalInt.of(
                            stageOf(state, end.writerId()).map(KafkaTransaction::number).orElse(0)),
                    end.commits());
        }
        return (this == PENDING_IGNORED || this == PENDING_ALWAYS_APPLIED)
                        && event instanceof KafkaTransactionEvent.Marker marker
                ? new KafkaTransactionEvent.Marker(
                        marker.writerId(),
                        marker.groupId(),
                        marker.share(),
                        this == PENDING_ALWAYS_APPLIED)
                : event;
    }

    private List<CoordinatorEvent> sequel(CoordinatorState state, CoordinatorEvent event) {
        return this == EARLY_ANSWER && event instanceof KafkaTransactionEvent.End end
                ? stageOf(state, end.writerId())
                        .<CoordinatorEvent>map(stage ->
                                new KafkaTransactionEvent.Marked(
                                        end.writerId(),
                                        end.groupId(),
                                        stage.number(),
                                        stage.participants()))
                        .stream()
                        .toList()
                : List.of();
    }

    private CoordinatorReply reply(CoordinatorEvent event, CoordinatorReply right) {
        return this == ABORT_FOR_AN_OPEN_WRITER && event instanceof CoordinatorEvent.Resolve resolve
                ? new CoordinatorReply.Resolved(
                        resolve.questions().stream()
                                .map(each ->
                                        new WriterTransactionPart(
                                                each.writerId(),
                                                new TransactionPart(
                                                        each.number(),
                                                        each.partition(),
                                                        ConfirmedShare.NONE)))
                                .toList())
                : right;
    }
}
