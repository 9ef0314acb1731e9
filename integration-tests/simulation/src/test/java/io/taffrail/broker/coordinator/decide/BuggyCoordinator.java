// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.decide.GroupChecks.Batch;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupMemberSession;
import io.taffrail.broker.coordinator.state.GroupMemberSession.Presence;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupRoster;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.MemberMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The real coordinator with a planted bug, which is added before and after its decisions. */
final class BuggyCoordinator {
    private final GroupBug bug;
    private final Map<Long, String> memberIds = new HashMap<>();

    BuggyCoordinator(GroupBug bug) {
        this.bug = bug;
    }

    /** Returns the state in which a new coordinator begins. */
    CoordinatorState begun(CoordinatorState state) {
        return bug == GroupBug.GRANTS_START_AGAIN
                ? new CoordinatorState(
                        state.table(),
                        state.rosters(),
                        state.renewals(),
                        state.memberBytes(),
                        state.seats(),
                        state.metadata(),
                        1L << 32,
                        state.cleanUpMs())
                : state;
    }

    CoordinatorResult decide(
            CoordinatorState state,
            CoordinatorEvent event,
            DecisionTime now,
            GroupTimeouts timeouts,
            CoordinatorMemoryBudget room) {
        if (event instanceof CoordinatorEvent.Opened opened) {
            memberIds.put(opened.stream(), opened.memberId());
        }
        if (bug == GroupBug.RESET_KEEPS_GRANT && event instanceof CoordinatorEvent.Reset reset) {
            return resetQuietly(state, reset);
        }
        if (bug == GroupBug.COMMITS_MOVE_BACK && event instanceof CoordinatorEvent.Commit commit) {
            Optional<CoordinatorResult> moved = moveBack(state, commit);
            if (moved.isPresent()) {
                return moved.get();
            }
        }
        CoordinatorEvent seen = misunderstood(state, event);
        CoordinatorResult decision =
                CoordinatorDecisions.decide(
                        misled(state, event), List.of(seen), now, timeouts, room);
        if (bug == GroupBug.REASSIGNED_BEFORE_RELEASED) {
            return withReleases(decision, now, timeouts, room);
        }
        if (!seen.equals(event) && bug == GroupBug.NEW_PROCESS_KEEPS_GRANTS) {
            CoordinatorEvent.Opened opened = (CoordinatorEvent.Opened) seen;
            List<MemberMessage> messages = new ArrayList<>(decision.messages());
            messages.add(
                    new MemberMessage.Changed(
                            opened.stream(),
                            Optional.empty(),
                            List.of(),
                            List.of(),
                            opened.owned()));
            return with(decision, messages);
        }
        return decision;
    }

    private static CoordinatorResult with(
            CoordinatorResult decision, List<MemberMessage> messages) {
        return new CoordinatorResult(
                decision.next(),
                decision.records(),
                messages,
                decision.replies(),
                decision.heartbeats(),
                decision.queries());
    }

    /** Returns the state that the coordinator sees. */
    private CoordinatorState misled(CoordinatorState state, CoordinatorEvent event) {
        if (bug == GroupBug.NAME_IS_PROOF && event instanceof CoordinatorEvent.Opened opened) {
            GroupRoster roster = state.roster(opened.groupId());
            Optional<GroupMemberSession> missing =
                    roster.member(opened.memberId())
                            .filter(member -> member.presence() == Presence.MISSING);
            if (missing.isPresent()) {
                GroupMemberSession gone =
                        missing.get().away(Presence.DISCONNECTED, missing.get().deadlineMs());
                return new CoordinatorState(
                        state.table(),
                        state.rosters().plus(opened.groupId(), roster.with(gone)),
                        state.renewals(),
                        state.memberBytes(),
                        state.seats(),
                        state.metadata(),
                        state.lastGrant(),
                        state.cleanUpMs());
            }
        }
        return state;
    }

    /** Returns the event that the coordinator sees. */
    private CoordinatorEvent misunderstood(CoordinatorState state, CoordinatorEvent event) {
        if (event instanceof CoordinatorEvent.Commit commit && bug == GroupBug.COMMITS_NOT_FENCED) {
            return new CoordinatorEvent.Commit(
                    commit.groupId(),
                    withPresentGrants(state, commit.groupId(), commit.positions()),
                    commit.principal());
        }
        if (event instanceof CoordinatorEvent.Heard heard
                && bug == GroupBug.RELEASE_WITHOUT_GRANT
                && state.seats().containsKey(heard.stream())) {
            String groupId = state.seats().get(heard.stream()).groupId();
            return new CoordinatorEvent.Heard(
                    heard.stream(),
                    withPresentGrants(state, groupId, heard.released()),
                    heard.leaves());
        }
        if (event instanceof CoordinatorEvent.Ended ended
                && bug == GroupBug.REPLACED_STREAM_COUNTS) {
            return new CoordinatorEvent.Ended(newestStream(state, ended.stream()), ended.mayRun());
        }
        if (event instanceof CoordinatorEvent.Opened opened && isTakenForAnother(state, opened)) {
            return new CoordinatorEvent.Opened(
                    opened.stream(),
                    opened.groupId(),
                    opened.memberId(),
                    opened.terms(),
                    ownedBy(state, opened));
        }
        return event;
    }

    private static List<GroupPartitionPosition> withPresentGrants(
            CoordinatorState state, String groupId, List<GroupPartitionPosition> old) {
        List<GroupPartitionPosition> changed = new ArrayList<>();
        for (GroupPartitionPosition each : old) {
            long grant =
                    state.table()
                            .claim(groupId, each.partition())
                            .filter(claim -> each.grant() != 0)
                            .map(GroupPartitionEntry::grant)
                            .orElse(each.grant());
            changed.add(
                    new GroupPartitionPosition("", each.partition(), grant, each.position(), ""));
        }
        return changed;
    }

    private long newestStream(CoordinatorState state, long stream) {
        for (var seat : state.seats().entrySet()) {
            if (seat.getValue().memberId().equals(memberIds.get(stream))) {
                return seat.getKey();
            }
        }
        return stream;
    }

    private boolean isTakenForAnother(CoordinatorState state, CoordinatorEvent.Opened opened) {
        Optional<GroupMemberSession> before =
                state.roster(opened.groupId()).member(opened.memberId());
        return bug == GroupBug.LISTS_NOT_COMPARED
                || (bug == GroupBug.NEW_PROCESS_KEEPS_GRANTS
                        && opened.owned().isEmpty()
                        && before.filter(member -> member.presence() == Presence.DISCONNECTED)
                                .isPresent());
    }

    private static List<GroupPartitionPosition> ownedBy(
            CoordinatorState state, CoordinatorEvent.Opened opened) {
        List<GroupPartitionPosition> owned = new ArrayList<>();
        for (var claim : state.table().claims(opened.groupId()).entrySet()) {
            if (claim.getValue().isOwnedBy(opened.memberId())) {
                owned.add(
                        new GroupPartitionPosition(
                                state.metadata()
                                        .topic(claim.getKey().topicId())
                                        .map(topic -> topic.topic().name())
                                        .orElse("deleted"),
                                claim.getKey(),
                                claim.getValue().grant(),
                                claim.getValue().position(),
                                ""));
            }
        }
        return owned;
    }

    private static CoordinatorResult resetQuietly(
            CoordinatorState state, CoordinatorEvent.Reset reset) {
        List<GroupRecord> records = new ArrayList<>();
        for (var target : reset.positions().entrySet()) {
            state.table()
                    .claim(reset.groupId(), target.getKey())
                    .map(claim -> claim.movedTo(target.getValue(), claim.grant()))
                    .ifPresent(claim ->
                            records.add(
                                    new GroupRecord.OfPartition(
                                            reset.groupId(), target.getKey(), Optional.of(claim))));
        }
        return writing(state, records, new CoordinatorReply.Reset(Map.of()));
    }

    private static Optional<CoordinatorResult> moveBack(
            CoordinatorState state, CoordinatorEvent.Commit commit) {
        GroupPartitionPosition progress = commit.positions().get(0);
        return state.table()
                .claim(commit.groupId(), progress.partition())
                .filter(claim -> claim.grant() == progress.grant())
                .filter(claim -> claim.position().isAfter(progress.position()))
                .map(claim -> claim.committed(progress.position(), "", 0))
                .map(claim ->
                        writing(
                                state,
                                List.of(
                                        new GroupRecord.OfPartition(
                                                commit.groupId(),
                                                progress.partition(),
                                                Optional.of(claim))),
                                new CoordinatorReply.Committed(List.of(Optional.empty()))));
    }

    private static CoordinatorResult writing(
            CoordinatorState state, List<GroupRecord> records, CoordinatorReply reply) {
        GroupTable table = state.table();
        for (GroupRecord record : records) {
            table = table.apply(record);
        }
        CoordinatorState next =
                new CoordinatorState(
                        table,
                        state.rosters(),
                        state.renewals(),
                        state.memberBytes(),
                        state.seats(),
                        state.metadata(),
                        state.lastGrant(),
                        state.cleanUpMs());
        return new CoordinatorResult(
                next, records, List.of(), List.of(reply), List.of(), List.of());
    }

    /** Adds the decisions about releases of all partitions that are being revoked. */
    private static CoordinatorResult withReleases(
            CoordinatorResult decision,
            DecisionTime now,
            GroupTimeouts timeouts,
            CoordinatorMemoryBudget room) {
        List<CoordinatorEvent> releases = new ArrayList<>();
        for (MemberMessage message : decision.messages()) {
            if (message instanceof MemberMessage.Changed changes && !changes.revoked().isEmpty()) {
                releases.add(
                        new CoordinatorEvent.Heard(changes.stream(), changes.revoked(), false));
            }
        }
        if (releases.isEmpty()) {
            return decision;
        }
        CoordinatorResult more =
                CoordinatorDecisions.decide(decision.next(), releases, now, timeouts, room);
        List<GroupRecord> records = new ArrayList<>(decision.records());
        records.addAll(more.records());
        List<MemberMessage> messages = new ArrayList<>(decision.messages());
        messages.addAll(more.messages());
        return new CoordinatorResult(
                more.next(),
                records,
                messages,
                decision.replies(),
                decision.heartbeats(),
                decision.queries());
    }

    /** Returns the table after one more record of the log. */
    GroupTable replay(GroupTable table, GroupRecord record) {
        if (bug == GroupBug.REPLAY_COMPARES_RECORDS
                && record instanceof GroupRecord.OfPartition claim
                && claim.value().isPresent()) {
            Optional<String> before =
                    table.claim(claim.groupId(), claim.partition())
                            .flatMap(GroupPartitionEntry::owner);
            Optional<String> after = claim.value().get().owner();
            if (before.isPresent() && after.isPresent() && !before.equals(after)) {
                return table;
            }
        }
        return table.apply(record);
    }

    /** Returns a batch without the positions that no member has committed. */
    static Batch withoutStarts(Batch batch) {
        return new Batch(
                batch.records().stream()
                        .filter(record ->
                                !(record instanceof GroupRecord.OfPartition claim)
                                        || claim.value()
                                                .filter(value -> value.commitTimeMs().isEmpty())
                                                .isEmpty())
                        .toList(),
                batch.reset(),
                batch.skipped(),
                batch.assigned());
    }
}
