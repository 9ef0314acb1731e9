// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.transactions.writers.WriterLifecycleDecisions;
import io.taffrail.broker.transactions.writers.WriterMemoryDecisions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TransactionLimits;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.MetadataImage;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Decides about the transactions of Kafka's producers at their coordinator: adding partitions and
 * groups, committing or aborting, and answering the participants that ask for the outcome (K2 to
 * K6, K9).
 */
public final class KafkaTransactionDecisions {
    private KafkaTransactionDecisions() {}

    public static CoordinatorReply decide(
            CoordinatorResultBuilder draft, KafkaTransactionEvent.OfWriter event) {
        closeIfRestored(draft, event.writerId());
        Optional<WriterEntry> found = draft.table().writers().find(event.writerId());
        if (event instanceof KafkaTransactionEvent.Inquire inquiry) {
            return new CoordinatorReply.Aborted(
                    aborts(draft, inquiry.writerId(), inquiry.participant(), inquiry.ageMs()));
        }
        if (event instanceof KafkaTransactionEvent.Marked marked) {
            found.filter(writer -> writer.stage().orElseThrow().number() == marked.number() + 1)
                    .ifPresent(writer ->
                            draft.put(
                                    event.writerId(),
                                    writer.withoutOwed(
                                            Set.copyOf(marked.participants())::contains)));
            return new CoordinatorReply.None();
        }
        if (found.filter(
                        writer ->
                                writer.stage().isPresent()
                                        && writer.terms().groupId().equals(event.groupId()))
                .isEmpty()) {
            return WriterLifecycleDecisions.unknown(draft, event.groupId(), event.writerId());
        }
        // The commit of this record proves that no newer coordinator has gone further (K3).
        draft.write(new GroupRecord.OfWriter(event.writerId(), found));
        if (event instanceof KafkaTransactionEvent.Add add) {
            return add(draft, add, found.get());
        }
        return event instanceof KafkaTransactionEvent.End end
                ? end(draft, end, found.get())
                : new CoordinatorReply.Staged(found.get().stage().orElseThrow());
    }

    /**
     * Closes a writer that came from a recovery point, because its producer may be further than
     * what was restored (K12).
     */
    private static void closeIfRestored(CoordinatorResultBuilder draft, long writerId) {
        if (isRestored(draft, writerId)
                && draft.table()
                        .writers()
                        .find(writerId)
                        .filter(writer -> writer.isOpen() && writer.stage().isPresent())
                        .isPresent()) {
            WriterLifecycleDecisions.close(draft, writerId, "OPERATOR");
        }
    }

    private static boolean isRestored(CoordinatorResultBuilder draft, long writerId) {
        return WriterIds.numberOf(writerId) < draft.metadata().tiers().backups().firstProducerId();
    }

    /**
     * Closes each writer whose open transaction has records in a deleted topic (K16). Its producer
     * knows topics only by name, so it would go on in a new topic that the transaction lacks.
     */
    public static void abortInDeleted(CoordinatorResultBuilder draft, MetadataImage confirmed) {
        draft.table()
                .writers()
                .all()
                .forEach((writerId, writer) -> {
                    if (writer.stage()
                            .filter(KafkaTransaction::isOpen)
                            .filter(open -> hasDeleted(open, confirmed))
                            .isPresent()) {
                        WriterLifecycleDecisions.close(draft, writerId, "OPERATOR");
                    }
                });
    }

    private static boolean hasDeleted(KafkaTransaction stage, MetadataImage confirmed) {
        return stage.participants().stream()
                .anyMatch(each ->
                        each instanceof KafkaTransaction.InPartition in
                                && confirmed.topic(in.partition().topicId()).isEmpty());
    }

    private static CoordinatorReply add(
            CoordinatorResultBuilder draft, KafkaTransactionEvent.Add event, WriterEntry writer) {
        KafkaTransaction before = writer.stage().orElseThrow();
        if (!writer.isOpen()) {
            return closed(writer);
        }
        if (before.isEnding()) {
            return new CoordinatorReply.Refused(
                    LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            "the last transaction still waits for its partitions: try again, and check the cluster's health"));
        }
        KafkaTransaction after = before.with(event.participants(), draft.now().wallMs());
        Optional<LogFailure> refusal = obstacle(draft, event, before, after);
        if (refusal.isPresent()) {
            return new CoordinatorReply.Refused(refusal.get());
        }
        draft.put(event.writerId(), writer.at(after, draft.now().wallMs()));
        return new CoordinatorReply.Staged(after);
    }

    /**
     * Returns why a transaction cannot grow. Nothing but an addition is ever refused for room (K9).
     */
    private static Optional<LogFailure> obstacle(
            CoordinatorResultBuilder draft,
            KafkaTransactionEvent.Add event,
            KafkaTransaction before,
            KafkaTransaction after) {
        long groups =
                after.participants().stream()
                        .filter(KafkaTransaction.InGroup.class::isInstance)
                        .count();
        if (groups > TransactionLimits.MAX_GROUPS) {
            return Optional.of(TransactionLimits.exceeded(TransactionLimits.MAX_GROUPS, "groups"));
        }
        if (after.participants().size() - groups > TransactionLimits.MAX_PARTITIONS) {
            return Optional.of(
                    TransactionLimits.exceeded(TransactionLimits.MAX_PARTITIONS, "partitions"));
        }
        // Otherwise the next confirmed metadata could take the topic for deleted, and drop the
        // share.
        if (event.participants().stream()
                .anyMatch(each ->
                        each instanceof KafkaTransaction.InPartition in
                                && !draft.exists(in.partition()))) {
            return Optional.of(
                    LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            "the coordinator does not know a partition of the transaction yet"));
        }
        return WriterMemoryDecisions.ofParticipants(
                draft, GroupHeapSizes.ofStage(after) - GroupHeapSizes.ofStage(before));
    }

    private static CoordinatorReply end(
            CoordinatorResultBuilder draft, KafkaTransactionEvent.End event, WriterEntry writer) {
        KafkaTransaction stage = writer.stage().orElseThrow();
        if (!stage.isOpen() && event.commits() && mayBeLost(draft, event, stage)) {
            WriterLifecycleDecisions.close(draft, event.writerId(), "OPERATOR");
            return TransactionDecisions.aborted(
                    "OPERATOR",
                    "the cluster has lost the writer's last transactions, as after a restore");
        }
        if (!stage.isOpen()) {
            return writer.isOpen() || isAnsweredAfterClose(writer, event.commits())
                    ? new CoordinatorReply.Staged(stage)
                    : closed(writer);
        }
        if (!event.number().equals(OptionalInt.of(stage.number()))) {
            return new CoordinatorReply.Refused(
                    LogFailure.of(
                                    LogError.WRONG_TRANSACTION,
                                    "the open transaction has the number " + stage.number())
                            .with("expected", stage.number()));
        }
        KafkaTransaction decided = stage.decided(event.commits());
        draft.put(event.writerId(), writer.at(decided, draft.now().wallMs()));
        if (decided.number() == Integer.MAX_VALUE) {
            WriterLifecycleDecisions.close(
                    draft, event.writerId(), "CLOSED"); // it has no number left
        }
        return new CoordinatorReply.Staged(decided);
    }

    /**
     * Returns whether a commit may be that of a later transaction than the last one that is stored,
     * so that the outcome of that one is no answer (K12).
     */
    private static boolean mayBeLost(
            CoordinatorResultBuilder draft,
            KafkaTransactionEvent.End event,
            KafkaTransaction stage) {
        return event.number().isPresent()
                ? event.number().getAsInt() >= stage.number()
                : isRestored(draft, event.writerId());
    }

    /**
     * Returns whether a closed writer still confirms its last outcome. Kafka's clients ask for a
     * new writer only after an abort has succeeded, which a replaced one must not do (K15).
     */
    private static boolean isAnsweredAfterClose(WriterEntry writer, boolean commits) {
        return writer.stage().orElseThrow().committed() == commits
                && (commits || !writer.closedCause().orElseThrow().equals("REPLACED"));
    }

    private static CoordinatorReply closed(WriterEntry writer) {
        return TransactionDecisions.aborted(
                writer.closedCause().orElseThrow(), "its writer is closed");
    }

    /**
     * Returns whether a share can never commit (K6). The answer may be late, so it is true only for
     * a writer that will have no further transaction.
     */
    static boolean aborts(
            CoordinatorResultBuilder draft,
            long writerId,
            KafkaTransaction.Participant participant,
            long ageMs) {
        closeIfRestored(draft, writerId);
        Optional<WriterEntry> found = draft.table().writers().find(writerId);
        if (found.isEmpty()) {
            draft.forgetWriter(writerId); // a former coordinator cannot commit this
            return true;
        }
        WriterEntry writer = found.get();
        if (writer.stage().isEmpty()) {
            return true;
        }
        if (writer.stage().get().owed().contains(participant)
                || (writer.isOpen()
                        && ageMs
                                <= Math.min(
                                        writer.terms().timeoutMs(),
                                        draft.limits().transactionMs()))) {
            return false;
        }
        WriterLifecycleDecisions.close(draft, writerId, "TIMEOUT");
        return true;
    }
}
