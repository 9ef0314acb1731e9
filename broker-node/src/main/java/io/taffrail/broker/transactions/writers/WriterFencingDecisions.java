// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.writers;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.MemberPrincipalDecisions;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * Decides which process may take the name of a transactional producer (writer), and which one is
 * fenced (T2). A name has one holder at a time, like a transactional id in Kafka.
 *
 * <p>For example, process P has writer 1 and stalls. Its replacement Q opens writer 2 under the
 * same name, which closes writer 1. P wakes up and reopens with {@code replaces} = 1. The name now
 * belongs to writer 2, so P is fenced. Without that field, P would look like a new process and
 * fence Q.
 */
public final class WriterFencingDecisions {
    /** Causes of a close after which any principal may take the name. All others are aborts. */
    private static final Set<String> FREEING_CAUSES =
            Set.of("CLOSED", "OPERATOR", "IDLE", "REPLACED");

    private WriterFencingDecisions() {}

    /** Returns the answer to a call that must open no writer, or empty if it may take its name. */
    static Optional<CoordinatorReply> objection(
            CoordinatorResultBuilder draft,
            WriterOptions terms,
            CoordinatorEvent.OpenWriter event) {
        if (terms.name().isEmpty()) {
            return Optional.empty();
        }
        WriterTable writers = draft.table().writers();
        Optional<Long> holderId = writers.named(terms.groupId(), terms.name());
        if (holderId.isEmpty()) {
            // The name was forgotten (T9), so a process that reopens cannot know who has used it
            // since. Kafka's clients are exempt, because they expect a new writer in that case.
            boolean reopens = !event.isStaged() && terms.replaces() != 0;
            if (reopens && writers.find(terms.replaces()).filter(WriterEntry::isOpen).isEmpty()) {
                return fenced(
                        draft,
                        terms,
                        "the writer's name was forgotten, so another instance may have used it: restart this one");
            }
            return Optional.empty();
        }
        WriterEntry holder = writers.find(holderId.get()).orElseThrow();
        if (isRepeated(terms, holder.terms())) {
            return Optional.of(new CoordinatorReply.OpenedBefore(holderId.get()));
        }
        if (terms.replaces() != holderId.get() && isOvertaken(writers, terms, holder.terms())) {
            return fenced(
                    draft, terms, "another instance has taken the writer's name: stop this one");
        }
        return isReserved(holder, draft.now()) && isForeign(holder, event)
                ? Optional.of(denied(terms))
                : Optional.empty();
    }

    /**
     * Returns the close that must precede a call, if the name is held for another principal that
     * cannot come back, such as a deleted user. This is decided from the present users and rules at
     * each call, so the deletion of a user cannot be missed.
     *
     * @param canUse says whether a principal can still sign in, and would then have a permission
     */
    public static Optional<CoordinatorEvent.CloseWriter> release(
            WriterTable writers,
            CoordinatorEvent.OpenWriter event,
            BiPredicate<String, Permission> canUse) {
        WriterOptions terms = event.terms();
        Optional<Long> holderId = writers.named(terms.groupId(), terms.name());
        if (holderId.isEmpty()) {
            return Optional.empty();
        }
        WriterEntry holder = writers.find(holderId.get()).orElseThrow();
        if (!isForeign(holder, event)) {
            return Optional.empty();
        }
        Operation needed = holder.stage().isPresent() ? Operation.WRITE : Operation.READ;
        Permission permission = Permission.onGroup(needed, terms.groupId());
        if (canUse.test(holder.terms().principal().orElseThrow(), permission)) {
            return Optional.empty();
        }
        return Optional.of(
                new CoordinatorEvent.CloseWriter(terms.groupId(), holderId.get(), "OPERATOR"));
    }

    /** Returns whether the caller may take the holder's name only once it is free. */
    private static boolean isForeign(WriterEntry holder, CoordinatorEvent.OpenWriter event) {
        return !event.mayAlter()
                && !(event.isStaged() && holder.stage().isPresent())
                && MemberPrincipalDecisions.differ(
                        event.terms().principal(), holder.terms().principal());
    }

    /**
     * Returns whether the holder's program may still want its name. After an abort, the program
     * opens a writer only at its next commit, so it gets as much time as an idle writer.
     */
    private static boolean isReserved(WriterEntry holder, DecisionTime now) {
        return holder.isOpen()
                || (wasAborted(holder)
                        && holder.unusedMs(now) <= WriterLifecycleDecisions.IDLE_AFTER_MS);
    }

    /** Returns whether a writer is closed, and has not freed its name. */
    private static boolean wasAborted(WriterEntry writer) {
        return writer.closedCause().filter(cause -> !FREEING_CAUSES.contains(cause)).isPresent();
    }

    /** Returns whether a close for {@code cause} frees a name that an abort has left reserved. */
    static boolean frees(String cause, WriterEntry writer) {
        return FREEING_CAUSES.contains(cause)
                && wasAborted(writer)
                && !writer.terms().name().isEmpty()
                && writer.terms().principal().isPresent();
    }

    private static boolean isRepeated(WriterOptions call, WriterOptions holder) {
        return call.instanceId() != 0
                && call.instanceId() == holder.instanceId()
                && call.replaces() == holder.replaces()
                && call.principal().equals(holder.principal());
    }

    /**
     * Returns whether the holder began after the call. Without an instance id, each attempt of a
     * call opens a writer. So the holder may also be from another attempt of this call, or of the
     * caller's previous one.
     */
    private static boolean isOvertaken(
            WriterTable writers, WriterOptions call, WriterOptions holder) {
        if (call.replaces() == 0) {
            return writers.knowsInstance(call.groupId(), call.instanceId());
        }
        long previous =
                writers.find(call.replaces()).map(last -> last.terms().replaces()).orElse(0L);
        return holder.replaces() == 0
                || (holder.replaces() != call.replaces() && holder.replaces() != previous);
    }

    private static Optional<CoordinatorReply> fenced(
            CoordinatorResultBuilder draft, WriterOptions terms, String why) {
        if (terms.replaces() != 0 && draft.table().writers().find(terms.replaces()).isEmpty()) {
            // A deposed coordinator lacks the newer writers, and must not fence their process. The
            // answer waits for this tombstone, which only the real coordinator can commit.
            draft.forgetWriter(terms.replaces());
        }
        return Optional.of(
                new CoordinatorReply.Refused(LogFailure.of(LogError.PRODUCER_FENCED, why)));
    }

    private static CoordinatorReply denied(WriterOptions terms) {
        return new CoordinatorReply.Refused(
                LogFailure.of(
                                LogError.ACCESS_DENIED,
                                "another principal has a writer with this name in group %s: choose another name, or let an operator free it with 'taffrail transaction abort'"
                                        .formatted(terms.groupId()))
                        .with("principal", terms.principal().orElseThrow()));
    }
}
