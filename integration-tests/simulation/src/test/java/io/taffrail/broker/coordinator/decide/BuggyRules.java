// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.decide.GroupChecks.Batch;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.MemberMessage;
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

    private final List<CoordinatorEvent> ends = new ArrayList<>();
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
            DecisionTime now,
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
    public CoordinatorResult decide(
            CoordinatorState state,
            List<CoordinatorEvent> events,
            DecisionTime now,
            GroupTimeouts timeouts,
            CoordinatorMemoryBudget room) {
        List<CoordinatorResult> steps = new ArrayList<>();
        CoordinatorState next = state;
        if (beginning && !state.table().groupIds().isEmpty()) {
            beginning = false;
            next = buggy.begun(state);
        }
        for (CoordinatorEvent event : withEnds(events)) {
            CoordinatorResult step = buggy.decide(next, misdated(event), now, timeouts, room);
            steps.add(step);
            step.messages().stream()
                    .filter(MemberMessage.End.class::isInstance)
                    .forEach(end -> ends.add(new CoordinatorEvent.Ended(end.stream(), false)));
            next = step.next();
        }
        return new CoordinatorResult(
                next,
                written(state, next, all(steps, CoordinatorResult::records)),
                all(steps, CoordinatorResult::messages),
                all(steps, CoordinatorResult::replies),
                all(steps, CoordinatorResult::heartbeats),
                all(steps, CoordinatorResult::queries));
    }

    private static <T> List<T> all(
            List<CoordinatorResult> steps, Function<CoordinatorResult, List<T>> part) {
        return steps.stream().flatMap(step -> part.apply(step).stream()).toList();
    }

    /** Adds the ends of streams that the coordinator has ended, which a broker does not report. */
    private List<CoordinatorEvent> withEnds(List<CoordinatorEvent> events) {
        List<CoordinatorEvent> all = new ArrayList<>(events);
        if (bug == GroupBug.REPLACED_STREAM_COUNTS
                && events.get(0) instanceof CoordinatorEvent.Heard) {
            all.addAll(ends);
            ends.clear();
        }
        return all;
    }

    private CoordinatorEvent misdated(CoordinatorEvent event) {
        return bug == GroupBug.OLD_METADATA_DELETES_POSITIONS
                        && event instanceof CoordinatorEvent.MetadataChanged changed
                        && changed.confirmed()
                ? new CoordinatorEvent.MetadataChanged(oldest.orElseThrow(), true)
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
