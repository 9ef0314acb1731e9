// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupLease;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.Growth;
import io.taffrail.broker.coordinator.state.Handover;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.Renewal;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.coordinator.state.Sizes;
import io.taffrail.broker.coordinator.state.Tombstones;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.tier.Backups;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Decisions about groups whose members another program keeps (G19). */
public final class Leases {
    private Leases() {}

    public static Reply decide(Draft draft, Event.Lease event) {
        Optional<LogFailure> refusal = GroupRefusals.unusable(draft, event.groupId());
        if (refusal.isPresent()) {
            return new Reply.Refused(refusal.get());
        }
        Optional<GroupLease> present = of(draft, event.groupId());
        if (event.number() != 0 && !isPresent(present, event.number())) {
            return event.releases() ? Reply.Leased.NONE : new Reply.Refused(lost(event.groupId()));
        }
        if (present.isPresent()
                && !present.get().isLeft()
                && !present.get().holder().equals(event.holder())) {
            return new Reply.Refused(taken(draft, event.groupId(), present.get()));
        }
        if (event.releases()) {
            present.ifPresent(
                    _ -> GroupPasts.noteGeneration(draft, event.groupId(), event.generation()));
            present.ifPresent(lease ->
                    leave(
                            draft,
                            event.groupId(),
                            withHandover(draft, event, lease),
                            event.report()));
            return Reply.Leased.NONE;
        }
        if (event.number() == 0) {
            return take(draft, event);
        }
        if (event.handover().version() > present.orElseThrow().handover().version()) {
            store(draft, event.groupId(), withHandover(draft, event, present.orElseThrow()));
            GroupPasts.noteGeneration(draft, event.groupId(), event.generation());
        }
        renew(draft, event.groupId(), event.report(), draft.timeouts().leaseMs());
        return new Reply.Leased(event.number(), draft.timeouts().leaseMs());
    }

    /** Replaces the state for the next holder. It leaves half of the stored bytes to positions. */
    private static GroupLease withHandover(Draft draft, Event.Lease event, GroupLease lease) {
        Handover sent = event.handover();
        int growth = sent.state().length() - lease.handoverBytes();
        boolean fits =
                growth <= 0
                        || draft.storedBytesOfBroker() + growth <= draft.limits().storedBytes() / 2;
        return new GroupLease(
                lease.number(),
                lease.holder(),
                event.report().protocol(),
                fits ? sent : new Handover("", 0, sent.version()),
                false);
    }

    /** Fences the holder. The group waits once for another one, if there is a state to continue. */
    private static void leave(Draft draft, String groupId, GroupLease lease, LeaseReport report) {
        if (lease.isLeft() || lease.handover().isEmpty()) {
            end(draft, groupId);
            return;
        }
        store(
                draft,
                groupId,
                new GroupLease(
                        lease.number(), lease.holder(), lease.protocol(), lease.handover(), true));
        renew(draft, groupId, report, lease.handover().waitMs());
    }

    private static void store(Draft draft, String groupId, GroupLease lease) {
        if (!of(draft, groupId).equals(Optional.of(lease))) {
            draft.put(groupId, draft.table().group(groupId).orElseThrow().leased(lease));
        }
    }

    private static Reply take(Draft draft, Event.Lease event) {
        String groupId = event.groupId();
        int members = draft.roster(groupId).members().size();
        if (members > 0) {
            return new Reply.Refused(
                    LogFailure.of(
                            LogError.WRONG_GROUP_KIND,
                            "group %s has %d members on Join or Consume: stop them first"
                                    .formatted(groupId, members)));
        }
        Set<String> unread =
                draft.table()
                        .group(groupId)
                        .<Set<String>>map(group -> group.unreadSinceMs().keySet())
                        .orElse(Set.of());
        Optional<LogFailure> refusal =
                Tombstones.refusal(draft, groupId, topic -> !unread.contains(topic))
                        .or(() -> Growth.ofStored(draft, groupId, 0))
                        .or(() -> Growth.ofLease(draft, groupId, Sizes.LEASE));
        if (refusal.isPresent()) {
            return new Reply.Refused(refusal.get());
        }
        Handover handover = of(draft, groupId).map(GroupLease::handover).orElse(Handover.NONE);
        GroupLease lease =
                new GroupLease(
                        draft.nextGrant(),
                        event.holder(),
                        event.report().protocol(),
                        new Handover(handover.state(), handover.waitMs(), 0),
                        false);
        draft.create(groupId, OptionalLong.empty());
        store(draft, groupId, lease);
        renew(draft, groupId, event.report(), draft.timeouts().leaseMs());
        return new Reply.Leased(
                lease.number(),
                draft.timeouts().leaseMs(),
                handover,
                draft.table().group(groupId).orElseThrow().past().generation());
    }

    /** Renews a lease, also if there is no room for its members. */
    private static void renew(Draft draft, String groupId, LeaseReport report, long timeoutMs) {
        Renewal renewal = Renewal.of(report, draft.now(), timeoutMs);
        if (Growth.ofLease(draft, groupId, renewal.bytes()).isPresent()) {
            renewal = Renewal.of(report.withoutMembers(), draft.now(), timeoutMs);
        }
        boolean hasChanged = !draft.report(groupId).equals(Optional.of(renewal.report()));
        draft.put(groupId, renewal);
        if (hasChanged) {
            Expiry.noteUnread(draft, groupId);
            GroupPasts.noteTopics(draft, groupId);
        }
    }

    /** Fences the holders that have not renewed in time. */
    public static void expire(Draft draft) {
        draft.renewals()
                .forEach((groupId, renewal) -> {
                    if (draft.now().ms() >= renewal.deadlineMs()) {
                        leave(draft, groupId, of(draft, groupId).orElseThrow(), renewal.report());
                    }
                });
    }

    /** Ends a lease. The group is deleted if it holds nothing that a later member could use. */
    private static void end(Draft draft, String groupId) {
        draft.forgetRenewal(groupId);
        GroupEntry group = draft.table().group(groupId).orElseThrow();
        draft.put(groupId, group.releasedAt(draft.now().wallMs()));
        if (!draft.table().isBare(groupId)) {
            return;
        }
        if (group.past().generation() == 0) {
            draft.delete(groupId);
        } else {
            GroupPasts.noteTopics(draft, groupId); // a listener that never commits replays nothing
        }
    }

    /** Returns why a client that names this lease, or 0 for none, may not change the group. */
    public static Optional<LogFailure> refusalOfChange(Draft draft, String groupId, long number) {
        if (number == 0) {
            return refusalOfLease(draft, groupId, LogError.GROUP_NOT_EMPTY);
        }
        return isPresent(of(draft, groupId), number)
                ? Optional.empty()
                : Optional.of(lost(groupId));
    }

    /** Returns a failure with this error if the group is leased, or has pending positions (K8). */
    public static Optional<LogFailure> refusal(Draft draft, String groupId, LogError error) {
        return refusalOfLease(draft, groupId, error)
                .or(() -> PendingPositions.refusal(draft, groupId, error));
    }

    private static Optional<LogFailure> refusalOfLease(
            Draft draft, String groupId, LogError error) {
        return of(draft, groupId)
                .map(lease ->
                        LogFailure.of(
                                error,
                                "group %s is leased to %s: stop its members there first"
                                        .formatted(groupId, lease.holder())));
    }

    private static Optional<GroupLease> of(Draft draft, String groupId) {
        return draft.table()
                .group(groupId)
                .flatMap(GroupEntry::lease)
                .map(lease -> withoutRestoredMembers(draft, lease));
    }

    /**
     * The members in a recovery point are gone, or further. They must not keep partitions and
     * instance ids from the new ones.
     */
    private static GroupLease withoutRestoredMembers(Draft draft, GroupLease lease) {
        return draft.leaderEpoch() - (int) (lease.number() >>> 32) < Backups.EPOCH_MARGIN
                ? lease
                : new GroupLease(
                        lease.number(), lease.holder(), lease.protocol(), Handover.NONE, true);
    }

    private static boolean isPresent(Optional<GroupLease> lease, long number) {
        return lease.isPresent() && lease.get().number() == number && !lease.get().isLeft();
    }

    private static LogFailure lost(String groupId) {
        return LogFailure.of(
                LogError.GRANT_LOST, "this lease of group %s has ended".formatted(groupId));
    }

    private static LogFailure taken(Draft draft, String groupId, GroupLease lease) {
        long waitMs = draft.renewals().get(groupId).deadlineMs() - draft.now().ms();
        return LogFailure.of(
                        LogError.MEMBER_EXISTS,
                        "group %s is leased to %s".formatted(groupId, lease.holder()))
                .with("address", "")
                .retryAfter(Duration.ofMillis(Math.max(0, waitMs)));
    }
}
