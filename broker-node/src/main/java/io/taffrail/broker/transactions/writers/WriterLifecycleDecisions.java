// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.writers;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupRefusals;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.WriterIds;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a coordinator opens, closes and forgets transactional producers, which are called
 * writers (T2, T9).
 */
public final class WriterLifecycleDecisions {
    /** Maximum number of writers in a group, open or closed. */
    public static final int MAX_IN_GROUP = 10_000;

    public static final long FORGET_AFTER_MS = Duration.ofHours(1).toMillis();
    public static final long IDLE_AFTER_MS = Duration.ofDays(7).toMillis();

    private WriterLifecycleDecisions() {}

    /** Opens a writer, and closes the one that it replaces and the last holder of its name (T2). */
    public static CoordinatorReply open(
            CoordinatorResultBuilder draft, CoordinatorEvent.OpenWriter event) {
        WriterOptions terms = event.terms();
        if (draft.table().writers().find(event.writerId()).isPresent()) {
            return new CoordinatorReply.Done(); // the message was repeated
        }
        if (event.isStaged() && terms.timeoutMs() > draft.limits().transactionMs()) {
            return new CoordinatorReply.Refused(
                    LogFailure.invalidArgument(
                            "timeout_ms",
                            "must be at most %d, or raise transactions.max.timeout.ms on all brokers"
                                    .formatted(draft.limits().transactionMs())));
        }
        Optional<CoordinatorReply> objection =
                WriterFencingDecisions.objection(draft, terms, event);
        long holderId = draft.table().writers().named(terms.groupId(), terms.name()).orElse(0L);
        if (objection.isPresent()) {
            return objection.get();
        }
        if (event.holder().orElse(holderId) != holderId) {
            return new CoordinatorReply.Refused(
                    LogFailure.of(LogError.WRONG_TRANSACTION, "the name has another holder")
                            .with("expected", holderId));
        }
        WriterEntry plain = WriterEntry.opened(terms, draft.now().wallMs());
        WriterEntry opened =
                event.isStaged() ? plain.at(KafkaTransaction.NEW, plain.usedTimeMs()) : plain;
        Optional<LogFailure> refusal = GroupRefusals.unusable(draft, terms.groupId());
        if (refusal.isEmpty()) {
            refusal = WriterMemoryDecisions.make(draft, opened);
        }
        if (refusal.isPresent()) {
            return new CoordinatorReply.Refused(refusal.get());
        }
        if (draft.table().writers().find(terms.groupId(), terms.replaces()).isPresent()) {
            close(draft, terms.replaces(), "REPLACED");
        }
        // Look the holder up again, because making room may have forgotten it.
        Optional<Long> holder = draft.table().writers().named(terms.groupId(), terms.name());
        if (holder.isPresent()) {
            draft.put(holder.get(), replaced(entry(draft, holder.get()), draft.now()));
        }
        draft.put(event.writerId(), opened);
        return event.isStaged() && holderId != 0
                ? new CoordinatorReply.Succeeded()
                : new CoordinatorReply.Done();
    }

    /**
     * Returns the former holder of a name, closed and without it. The writer of a Kafka client gets
     * the cause REPLACED even if it was closed before, so that its client gives up (K15).
     */
    private static WriterEntry replaced(WriterEntry holder, DecisionTime now) {
        WriterEntry closed = holder.closed("REPLACED", now.wallMs()).withoutName();
        return holder.stage().isPresent() ? closed.withCause("REPLACED") : closed;
    }

    public static CoordinatorReply close(
            CoordinatorResultBuilder draft, CoordinatorEvent.CloseWriter event) {
        Optional<WriterEntry> writer =
                draft.table().writers().find(event.groupId(), event.writerId());
        if (writer.isEmpty()) {
            return unknown(draft, event.groupId(), event.writerId());
        }
        close(draft, event.writerId(), event.cause());
        return new CoordinatorReply.Closed(writer.get().committedCount());
    }

    public static void close(CoordinatorResultBuilder draft, long writerId, String cause) {
        WriterEntry writer = entry(draft, writerId);
        draft.put(
                writerId,
                WriterFencingDecisions.frees(cause, writer)
                        ? writer.withCause(cause)
                        : writer.closed(cause, draft.now().wallMs()));
    }

    /** Closes the writers of a member that was removed, so that readers need not wait for them. */
    public static void closeOfMember(
            CoordinatorResultBuilder draft, String groupId, String memberId) {
        draft.table()
                .writers()
                .ofMember(groupId, memberId)
                .forEach(id -> close(draft, id, "MEMBER_REMOVED"));
    }

    /**
     * Forgets the closed writers of a deleted group. Closes the open ones, whose programs still
     * need their outcomes.
     */
    public static void deleteOfGroup(CoordinatorResultBuilder draft, String groupId) {
        for (long id : draft.table().writers().ofGroup(groupId)) {
            if (entry(draft, id).stage().isPresent()) {
                // In Kafka, a transactional id has nothing to do with the group of that name.
                continue;
            }
            if (entry(draft, id).mayBeForgotten()) {
                draft.forgetWriter(id);
            } else {
                close(draft, id, "OPERATOR");
            }
        }
    }

    /** Returns the answer about a writer that the group lacks. It must not say "aborted" (T9). */
    public static CoordinatorReply unknown(
            CoordinatorResultBuilder draft, String groupId, long writerId) {
        if (draft.table().writers().find(writerId).isEmpty()) {
            // The answer waits for this tombstone, so a deposed coordinator never gives it.
            draft.forgetWriter(writerId);
        }
        return new CoordinatorReply.Refused(
                LogFailure.of(
                        LogError.UNKNOWN_PRODUCER,
                        "group %s has no writer %s; closed ones are forgotten after an hour, and unused ones when memory is short"
                                .formatted(groupId, WriterIds.format(writerId))));
    }

    /** Ends the writers that were unused for too long. Returns how many of them were open. */
    public static int cleanUp(CoordinatorResultBuilder draft) {
        int idle = 0;
        for (var each : draft.table().writers().all().entrySet()) {
            WriterEntry writer = each.getValue();
            long unusedMs = writer.unusedMs(draft.now());
            if (writer.isOpen() && unusedMs > IDLE_AFTER_MS) {
                close(draft, each.getKey(), "IDLE");
                idle++;
            } else if (writer.stage().filter(KafkaTransaction::isOpen).isPresent()
                    && unusedMs > writer.terms().timeoutMs()) {
                close(
                        draft,
                        each.getKey(),
                        "TIMEOUT"); // it may have no partition whose leader asks
            } else if (writer.mayBeForgotten()
                    && writer.terms().name().isEmpty()
                    && unusedMs > FORGET_AFTER_MS) {
                draft.forgetWriter(each.getKey());
            }
        }
        return idle + WriterMemoryDecisions.drain(draft);
    }

    private static WriterEntry entry(CoordinatorResultBuilder draft, long writerId) {
        return draft.table().writers().find(writerId).orElseThrow();
    }
}
