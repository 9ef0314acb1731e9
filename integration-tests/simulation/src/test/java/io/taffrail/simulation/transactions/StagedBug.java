// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.Decision;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.Moment;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.coordinator.state.Room;
import io.taffrail.broker.coordinator.state.Share;
import io.taffrail.broker.coordinator.state.Stage;
import io.taffrail.broker.coordinator.state.StageEvent;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterShare;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** Bugs that can be planted in the coordinators of staged writers. */
enum StagedBug {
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
                    Moment now,
                    GroupTimeouts timeouts) {
                return PROTOCOL.begin(table, leaderEpoch, metadata, now, timeouts);
            }

            @Override
            public Decision decide(
                    CoordinatorState state,
                    List<Event> events,
                    Moment now,
                    GroupTimeouts timeouts,
                    Room room) {
                List<Event> changed =
                        new ArrayList<>(
                                events.stream().map(event -> change(state, event)).toList());
                events.forEach(event -> changed.addAll(sequel(state, event)));
                Decision made = PROTOCOL.decide(state, changed, now, timeouts, room);
                return new Decision(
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

    private static Optional<Stage> stageOf(CoordinatorState state, long writerId) {
        return state.table().writers().find(writerId).flatMap(WriterEntry::stage);
    }

    private Event change(CoordinatorState state, Event event) {
        if (this == ANY_NUMBER && event instanceof StageEvent.End end) {
            return new StageEvent.End(
                    end.writerId(),
                    end.groupId(),
                    OptionalInt.of(stageOf(state, end.writerId()).map(Stage::number).orElse(0)),
                    end.commits());
        }
        return (this == PENDING_IGNORED || this == PENDING_ALWAYS_APPLIED)
                        && event instanceof StageEvent.Marker marker
                ? new StageEvent.Marker(
                        marker.writerId(),
                        marker.groupId(),
                        marker.share(),
                        this == PENDING_ALWAYS_APPLIED)
                : event;
    }

    private List<Event> sequel(CoordinatorState state, Event event) {
        return this == EARLY_ANSWER && event instanceof StageEvent.End end
                ? stageOf(state, end.writerId())
                        .<Event>map(stage ->
                                new StageEvent.Marked(
                                        end.writerId(),
                                        end.groupId(),
                                        stage.number(),
                                        stage.participants()))
                        .stream()
                        .toList()
                : List.of();
    }

    private Reply reply(Event event, Reply right) {
        return this == ABORT_FOR_AN_OPEN_WRITER && event instanceof Event.Resolve resolve
                ? new Reply.Resolved(
                        resolve.questions().stream()
                                .map(each ->
                                        new WriterShare(
                                                each.writerId(),
                                                new Share(
                                                        each.number(),
                                                        each.partition(),
                                                        ConfirmedShare.NONE)))
                                .toList())
                : right;
    }
}
