// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Decisions about groups whose members another program keeps (G19). */
final class Leases {
    private Leases() {}

    static Reply decide(Draft draft, Event.Lease event) {
        Optional<LogFailure> refusal = Coordinator.unusable(draft, event.groupId());
        if (refusal.isPresent()) {
            return new Reply.Refused(refusal.get());
        }
        Optional<GroupLease> present = of(draft, event.groupId());
        if (event.number() != 0 && !isPresent(present, event.number())) {
            return event.releases() ? Reply.Leased.NONE : new Reply.Refused(lost(event.groupId()));
        }
        if (present.isPresent()
                && present.get().handover().isEmpty()
                && !present.get().holder().equals(event.holder())) {
            return new Reply.Refused(taken(draft, event.groupId(), present.get()));
        }
        if (event.releases()) {
            present.ifPresent(lease -> release(draft, event, lease));
            return Reply.Leased.NONE;
        }
        if (event.number() == 0) {
            return take(draft, event);
        }
        renew(draft, event, draft.timeouts().leaseMs());
        return new Reply.Leased(event.number(), draft.timeouts().leaseMs());
    }

    private static void release(Draft draft, Event.Lease event, GroupLease lease) {
        String groupId = event.groupId();
        GroupLease left =
                new GroupLease(
                        lease.number(),
                        lease.holder(),
                        event.report().protocol(),
                        event.handover());
        if (event.handover().isEmpty()
                || draft.metadata().featureLevel() < FeatureLevel.KAFKA_GROUPS
                || Growth.ofStored(draft, groupId, left.handoverBytes()).isPresent()) {
            end(draft, groupId);
            return;
        }
        draft.put(groupId, draft.table().group(groupId).orElseThrow().leased(left));
        renew(draft, event, left.timeoutMs(draft.timeouts()));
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
        Optional<LogFailure> refusal =
                Growth.ofStored(draft, groupId, 0)
                        .or(() -> Growth.ofLease(draft, groupId, Sizes.LEASE));
        if (refusal.isPresent()) {
            return new Reply.Refused(refusal.get());
        }
        Optional<Handover> handover = of(draft, groupId).flatMap(GroupLease::handover);
        GroupLease lease =
                new GroupLease(draft.nextGrant(), event.holder(), event.report().protocol());
        draft.create(groupId, OptionalLong.empty());
        draft.put(groupId, draft.table().group(groupId).orElseThrow().leased(lease));
        renew(draft, event, draft.timeouts().leaseMs());
        return new Reply.Leased(lease.number(), draft.timeouts().leaseMs(), handover);
    }

    /** Renews a lease, also if there is no room for its members, which are only shown. */
    private static void renew(Draft draft, Event.Lease event, long timeoutMs) {
        Renewal renewal = Renewal.of(event.report(), draft.now(), timeoutMs);
        if (Growth.ofLease(draft, event.groupId(), renewal.bytes()).isPresent()) {
            renewal = Renewal.of(event.report().withoutMembers(), draft.now(), timeoutMs);
        }
        draft.put(event.groupId(), renewal);
    }

    /** Ends the leases that were not renewed in time. */
    static void expire(Draft draft) {
        draft.renewals()
                .forEach(
                        (groupId, renewal) -> {
                            if (draft.now().ms() >= renewal.deadlineMs()) {
                                end(draft, groupId);
                            }
                        });
    }

    /** Ends a lease. The group is deleted if it holds nothing that a later member could use. */
    private static void end(Draft draft, String groupId) {
        draft.forgetRenewal(groupId);
        GroupEntry group = draft.table().group(groupId).orElseThrow();
        if (draft.table().claims(groupId).isEmpty() && group.knownTopics().isEmpty()) {
            draft.delete(groupId);
        } else {
            draft.put(groupId, group.releasedAt(draft.now().wallMs()));
        }
    }

    /** Returns why a client that names this lease, or 0 for none, may not change the group. */
    static Optional<LogFailure> refusalOfChange(Draft draft, String groupId, long number) {
        if (number == 0) {
            return refusal(draft, groupId, LogError.GROUP_NOT_EMPTY);
        }
        return isPresent(of(draft, groupId), number)
                ? Optional.empty()
                : Optional.of(lost(groupId));
    }

    /** Returns a failure with this error if the group is leased. */
    static Optional<LogFailure> refusal(Draft draft, String groupId, LogError error) {
        return of(draft, groupId)
                .map(
                        lease ->
                                LogFailure.of(
                                        error,
                                        "group %s is leased to %s: stop its members there first"
                                                .formatted(groupId, lease.holder())));
    }

    private static Optional<GroupLease> of(Draft draft, String groupId) {
        return draft.table().group(groupId).flatMap(GroupEntry::lease);
    }

    private static boolean isPresent(Optional<GroupLease> lease, long number) {
        return lease.isPresent()
                && lease.get().number() == number
                && lease.get().handover().isEmpty();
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
