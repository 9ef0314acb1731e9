// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.Decision;
import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.Moment;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.coordinator.state.Room;
import io.taffrail.broker.coordinator.state.StageEvent;
import io.taffrail.broker.coordinator.state.Tombstones;
import io.taffrail.broker.groups.decide.Commits;
import io.taffrail.broker.groups.decide.Deletions;
import io.taffrail.broker.groups.decide.Downtime;
import io.taffrail.broker.groups.decide.Expiry;
import io.taffrail.broker.groups.decide.KnownTopics;
import io.taffrail.broker.groups.decide.Leases;
import io.taffrail.broker.groups.decide.Memberships;
import io.taffrail.broker.groups.decide.PendingPositions;
import io.taffrail.broker.groups.decide.Resets;
import io.taffrail.broker.groups.decide.Sharing;
import io.taffrail.broker.groups.decide.Starts;
import io.taffrail.broker.transactions.decide.Stages;
import io.taffrail.broker.transactions.decide.Transactions;
import io.taffrail.broker.transactions.writers.Writers;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Coordinator of consumer groups as a pure function. Its caller appends the records of the decision
 * as one batch. If the log refuses them, the whole decision is discarded.
 */
public final class Coordinator {
    private Coordinator() {}

    /** Decides about events that happened in this order. */
    public static Decision decide(
            CoordinatorState state,
            List<Event> events,
            Moment now,
            GroupTimeouts timeouts,
            Room room) {
        Draft draft = new Draft(state, now, timeouts, room);
        List<Reply> replies = new ArrayList<>(events.size());
        for (Event event : events) {
            replies.add(decide(draft, event));
        }
        for (String groupId : List.copyOf(draft.touched())) {
            if (draft.roster(groupId).isToBeShared(now.ms())) {
                Sharing.share(draft, groupId);
            }
        }
        draft.withChangedTopics().forEach(groupId -> KnownTopics.store(draft, groupId));
        return draft.decided(replies);
    }

    private static Reply decide(Draft draft, Event event) {
        return switch (event) {
            case Event.Commit commit -> Commits.commit(draft, commit);
            case Event.Lease lease -> Leases.decide(draft, lease);
            case Event.Reset reset -> Resets.reset(draft, reset);
            case Event.Restore restore -> Topics.restore(draft, restore);
            case Event.Delete delete -> delete(draft, delete);
            case Event.DeletePositions delete -> Deletions.delete(draft, delete);
            case Event.Transact transact -> Transactions.decide(draft, transact);
            case Event.Resolve resolve -> Transactions.resolve(draft, resolve);
            case Event.OpenWriter open -> Writers.open(draft, open);
            case Event.CloseWriter close -> Writers.close(draft, close);
            case StageEvent.OfWriter staged -> Stages.decide(draft, staged);
            case StageEvent.OfGroup staged -> PendingPositions.decide(draft, staged);
            case Event.LogStarts starts -> Expiry.deleteOverdue(draft, starts.offsets(), 0);
            case Event.Tick _ -> Timeouts.tick(draft);
            default -> follow(draft, event);
        };
    }

    /** Decides the events that get no answer. */
    private static Reply follow(Draft draft, Event event) {
        switch (event) {
            case Event.Horizons horizons -> Tombstones.check(draft, horizons);
            case Event.Marked marked -> Transactions.marked(draft, marked);
            case Event.Opened opened -> Memberships.opened(draft, opened);
            case Event.Heard heard -> Memberships.heard(draft, heard);
            case Event.Ended ended -> Memberships.ended(draft, ended);
            case Event.Dismissed dismissed -> Memberships.dismissed(draft, dismissed);
            case Event.StartsFound found -> Starts.found(draft, found);
            case Event.Corrected corrected -> Resets.correct(draft, corrected);
            case Event.MetadataChanged changed -> Topics.changed(draft, changed);
            case Event.Running running -> Downtime.running(draft, running);
            default -> throw new IllegalArgumentException("unknown event " + event);
        }
        return new Reply.None();
    }

    private static Reply delete(Draft draft, Event.Delete event) {
        String groupId = event.groupId();
        if (draft.table().group(groupId).isEmpty()
                && draft.table().writers().ofGroup(groupId).isEmpty()) {
            return new Reply.Refused(GroupRefusals.unknown(groupId));
        }
        if (draft.table().group(groupId).filter(group -> !group.isSupported()).isPresent()) {
            return new Reply.Refused(GroupRefusals.wrongKind(groupId));
        }
        Optional<LogFailure> leased = Leases.refusal(draft, groupId, LogError.GROUP_NOT_EMPTY);
        if (leased.isPresent()) {
            return new Reply.Refused(leased.get());
        }
        int members = draft.roster(groupId).members().size();
        if (members > 0) {
            return new Reply.Refused(
                    LogFailure.of(
                            LogError.GROUP_NOT_EMPTY,
                            "group %s has %d members: stop them first"
                                    .formatted(groupId, members)));
        }
        if (!event.validateOnly()) {
            Writers.deleteOfGroup(draft, groupId);
            draft.delete(groupId);
        }
        return new Reply.Done();
    }
}
