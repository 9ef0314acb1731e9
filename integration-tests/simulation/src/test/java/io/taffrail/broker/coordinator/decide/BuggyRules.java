// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.decide.GroupChecks.Batch;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.Decision;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.Message;
import io.taffrail.broker.coordinator.state.Moment;
import io.taffrail.broker.coordinator.state.Room;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Rules with a planted bug, for the coordinators of one broker in a simulated cluster. */
public final class BuggyRules implements CoordinatorRules {
    private final GroupBug bug;
    private final BuggyCoordinator buggy;
    private final Supplier<List<Batch>> log;

    /** Records that the next decision writes, by the state from which it starts. */
    private final IdentityHashMap<CoordinatorState, List<GroupRecord>> withheld =
            new IdentityHashMap<>();

    private final List<Event> ends = new ArrayList<>();
    private Optional<MetadataImage> oldest = Optional.empty();
    private boolean beginning;

    /**
     * Creates the rules.
     *
     * @param log returns the committed batches of the only group
     */
    public BuggyRules(GroupBug bug, Supplier<List<Batch>> log) {
        this.bug = bug;
        this.buggy = new BuggyCoordinator(bug);
        this.log = log;
    }

    @Override
    public CoordinatorState begin(
            GroupTable table,
            int leaderEpoch,
            MetadataImage metadata,
            Moment now,
            GroupTimeouts timeouts) {
        oldest = oldest.or(() -> Optional.of(metadata));
        beginning |= !table.groupIds().isEmpty();
        return CoordinatorState.begin(
                table.groupIds().isEmpty() ? table : misread(table),
                leaderEpoch,
                metadata,
                now,
                bug == GroupBug.NO_WAIT_FOR_MISSING_MEMBERS
                        ? new GroupTimeouts(
                                0, timeouts.shareMs(), timeouts.seekMs(), timeouts.expiryMs())
                        : timeouts);
    }

    private GroupTable misread(GroupTable table) {
        List<Batch> batches = log.get();
        return switch (bug) {
            case SERVES_BEFORE_ALL_IS_READ -> replay(batches.subList(0, batches.size() / 2));
            case REPLAY_COMPARES_RECORDS -> replay(batches);
            default -> table;
        };
    }

    private GroupTable replay(List<Batch> batches) {
        GroupTable table = GroupTable.EMPTY;
        for (Batch batch : batches) {
            for (GroupRecord record : batch.records()) {
                table = buggy.replay(table, record);
            }
        }
        return table;
    }

    @Override
    public Decision decide(
            CoordinatorState state,
            List<Event> events,
            Moment now,
            GroupTimeouts timeouts,
            Room room) {
        List<Decision> steps = new ArrayList<>();
        CoordinatorState next = state;
        if (beginning && !state.table().groupIds().isEmpty()) {
            beginning = false;
            next = buggy.begun(state);
        }
        for (Event event : withEnds(events)) {
            Decision step = buggy.decide(next, misdated(event), now, timeouts, room);
            steps.add(step);
            step.messages().stream()
                    .filter(Message.End.class::isInstance)
                    .forEach(end -> ends.add(new Event.Ended(end.stream(), false)));
            next = step.next();
        }
        return new Decision(
                next,
                written(state, next, all(steps, Decision::records)),
                all(steps, Decision::messages),
                all(steps, Decision::replies),
                all(steps, Decision::heartbeats),
                all(steps, Decision::queries));
    }

    private static <T> List<T> all(List<Decision> steps, Function<Decision, List<T>> part) {
        return steps.stream().flatMap(step -> part.apply(step).stream()).toList();
    }

    /** Adds the ends of streams that the coordinator has ended, which a broker does not report. */
    private List<Event> withEnds(List<Event> events) {
        List<Event> all = new ArrayList<>(events);
        if (bug == GroupBug.REPLACED_STREAM_COUNTS && events.get(0) instanceof Event.Heard) {
            all.addAll(ends);
            ends.clear();
        }
        return all;
    }

    private Event misdated(Event event) {
        return bug == GroupBug.OLD_METADATA_DELETES_POSITIONS
                        && event instanceof Event.MetadataChanged changed
                        && changed.confirmed()
                ? new Event.MetadataChanged(oldest.orElseThrow(), true)
                : event;
    }

    /** Returns the records that the log gets in place of the decided ones. */
    private List<GroupRecord> written(
            CoordinatorState state, CoordinatorState next, List<GroupRecord> decided) {
        if (bug == GroupBug.SENT_BEFORE_COMMITTED) {
            withheld.put(next, decided);
            return withheld.getOrDefault(state, List.of());
        }
        return bug == GroupBug.START_NOT_STORED
                ? BuggyCoordinator.withoutStarts(new Batch(decided, Set.of(), Set.of(), List.of()))
                        .records()
                : decided;
    }
}
