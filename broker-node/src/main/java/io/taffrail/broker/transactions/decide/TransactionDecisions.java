// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResultBuilder;
import io.taffrail.broker.coordinator.state.GroupMemoryDecisions;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.broker.transactions.writers.WriterLifecycleDecisions;
import io.taffrail.broker.transactions.writers.WriterMemoryDecisions;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TransactionLimits;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Decides whether a transaction that a client sends with Transact commits or aborts, and answers
 * the leaders that ask about their open transactions (T1, T4, T5, T7, T8). The writer's new state
 * and the positions of its group are stored in one batch, so a failover cannot keep one without the
 * other.
 *
 * <p>A transaction is committed as soon as that batch is. The markers in its partitions only pass
 * the outcome on to readers. For a writer that has committed the transactions 0 to 2, a request
 * gets:
 *
 * <ul>
 *   <li>success for number 2 with the same digest, because it is a retry whose answer was lost;
 *   <li>WRONG_TRANSACTION for any other request below 3;
 *   <li>TRANSACTION_ABORTED for 3 and above, if the writer is closed;
 *   <li>otherwise a decision for 3, and WRONG_TRANSACTION above it.
 * </ul>
 */
public final class TransactionDecisions {
    /** Maximum number of a writer's shares that wait for their markers. */
    static final int MAX_UNMARKED = 4 * TransactionLimits.MAX_PARTITIONS;

    private TransactionDecisions() {}

    /** Answers a request to commit. The leaders have confirmed its shares before (T3). */
    public static CoordinatorReply decide(
            CoordinatorResultBuilder draft, CoordinatorEvent.Transact event) {
        Optional<WriterEntry> found =
                draft.table().writers().find(event.groupId(), event.writerId());
        if (found.isEmpty()) {
            return WriterLifecycleDecisions.unknown(draft, event.groupId(), event.writerId());
        }
        WriterEntry writer = found.get();
        if (writer.stage().isPresent()) {
            return new CoordinatorReply.Refused(
                    LogFailure.invalidArgument("writer", "is staged, so it needs EndTransaction"));
        }
        // This comes before the check for a closed writer, because a later close undoes no commit.
        if (event.number() < writer.committedCount()) {
            boolean isRepeated =
                    event.number() == writer.committedCount() - 1
                            && event.digest().equals(writer.digest());
            return isRepeated ? new CoordinatorReply.Done() : wrongNumber(event, writer);
        }
        if (!writer.isOpen()) {
            return aborted(writer.closedCause().orElseThrow(), "its writer is closed");
        }
        return event.number() > writer.committedCount()
                ? wrongNumber(event, writer)
                : decideNext(draft, event, writer);
    }

    /**
     * Decides about the next transaction of an open writer. A failure aborts it and closes the
     * writer. An obstacle changes nothing, so the client can send the same request again.
     */
    private static CoordinatorReply decideNext(
            CoordinatorResultBuilder draft, CoordinatorEvent.Transact event, WriterEntry writer) {
        Optional<LogFailure> failure =
                event.failure().isPresent()
                        ? event.failure()
                        : TransactionOffsetDecisions.refusal(draft, event);
        if (failure.isPresent()) {
            String cause = causeOf(failure.get());
            WriterLifecycleDecisions.close(draft, event.writerId(), cause);
            return aborted(
                    cause,
                    failure.get().field().map(field -> field + ": ").orElse("")
                            + failure.get().message());
        }
        Optional<LogFailure> obstacle = obstacle(draft, event, writer);
        if (obstacle.isPresent()) {
            return new CoordinatorReply.Refused(obstacle.get());
        }
        draft.put(
                event.writerId(),
                writer.committed(event.digest(), event.shares(), draft.now().wallMs()));
        TransactionOffsetDecisions.store(draft, event);
        if (event.number() + 1 == Integer.MAX_VALUE) {
            WriterLifecycleDecisions.close(
                    draft, event.writerId(), "CLOSED"); // it has no number left
        }
        return new CoordinatorReply.Done();
    }

    private static String causeOf(LogFailure failure) {
        return failure.metadata().getOrDefault("cause", failure.error().name());
    }

    /** Returns why a valid transaction cannot commit yet. */
    private static Optional<LogFailure> obstacle(
            CoordinatorResultBuilder draft, CoordinatorEvent.Transact event, WriterEntry writer) {
        // This broker must know each partition. Otherwise its next confirmed metadata might still
        // lack the topic, and the committed share would be dropped as deleted (G10).
        if (!event.shares().stream().map(TransactionPart::partition).allMatch(draft::exists)) {
            return Optional.of(
                    LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            "the coordinator does not know a partition of the transaction yet"));
        }
        if (writer.unmarked().size() + event.shares().size() > MAX_UNMARKED) {
            return Optional.of(
                    LogFailure.of(
                            LogError.OVERLOADED,
                            "%d shares of earlier transactions wait for their partitions; check the cluster's health"
                                    .formatted(writer.unmarked().size())));
        }
        if (!event.moves().isEmpty()) {
            long growth = TransactionOffsetDecisions.growth(draft, event);
            Optional<LogFailure> noRoom =
                    GroupMemoryDecisions.ofStored(draft, event.groupId(), growth);
            if (noRoom.isPresent()) {
                return noRoom;
            }
        }
        return WriterMemoryDecisions.ofShares(draft, event.shares().size());
    }

    static CoordinatorReply aborted(String cause, String why) {
        return new CoordinatorReply.Refused(
                LogFailure.of(
                                LogError.TRANSACTION_ABORTED,
                                "the transaction is aborted (%s): %s".formatted(cause, why))
                        .with("cause", cause));
    }

    private static CoordinatorReply wrongNumber(
            CoordinatorEvent.Transact event, WriterEntry writer) {
        String found =
                event.number() == writer.committedCount() - 1
                        ? ", which was committed with another request"
                        : "";
        return new CoordinatorReply.Refused(
                LogFailure.of(
                                LogError.WRONG_TRANSACTION,
                                "expected transaction %d, found %d%s"
                                        .formatted(writer.committedCount(), event.number(), found))
                        .with("expected", writer.committedCount()));
    }

    /** Answers a leader about those of its open transactions that are decided (T8). */
    public static CoordinatorReply resolve(
            CoordinatorResultBuilder draft, CoordinatorEvent.Resolve event) {
        List<WriterTransactionPart> decided = new ArrayList<>();
        for (CoordinatorEvent.Resolve.Question question : event.questions()) {
            Optional<ConfirmedShare> records = resolve(draft, question);
            if (records.isPresent()) {
                TransactionPart share =
                        new TransactionPart(question.number(), question.partition(), records.get());
                decided.add(new WriterTransactionPart(question.writerId(), share));
            }
        }
        return new CoordinatorReply.Resolved(decided);
    }

    /**
     * Returns the records that the leader must commit, which are {@link ConfirmedShare#NONE} for an
     * abort. Returns empty while the transaction is undecided.
     */
    private static Optional<ConfirmedShare> resolve(
            CoordinatorResultBuilder draft, CoordinatorEvent.Resolve.Question question) {
        Optional<WriterEntry> found = draft.table().writers().find(question.writerId());
        if (found.isEmpty()) {
            // A deposed coordinator does not know the newer writers, and must not abort their
            // records. The answer waits for this tombstone, which only the real one can commit.
            draft.forgetWriter(question.writerId());
            return Optional.of(ConfirmedShare.NONE);
        }
        WriterEntry writer = found.get();
        if (writer.stage().isPresent()) {
            var participant = new KafkaTransaction.InPartition(question.partition());
            boolean aborts =
                    KafkaTransactionDecisions.aborts(
                            draft, question.writerId(), participant, question.ageMs());
            return aborts ? Optional.of(ConfirmedShare.NONE) : Optional.empty();
        }
        if (writer.isOpen() && question.number() >= writer.committedCount()) {
            if (question.ageMs()
                    <= Math.min(writer.terms().timeoutMs(), draft.limits().transactionMs())) {
                return Optional.empty();
            }
            WriterLifecycleDecisions.close(draft, question.writerId(), "TIMEOUT");
        }
        for (TransactionPart share : writer.unmarked()) {
            if (share.number() == question.number()
                    && share.partition().equals(question.partition())) {
                return Optional.of(share.records());
            }
        }
        return Optional.of(ConfirmedShare.NONE); // aborted, or left by an attempt that failed
    }

    /**
     * Drops the shares whose markers are committed, because no leader asks about them again (T7).
     */
    public static void marked(CoordinatorResultBuilder draft, CoordinatorEvent.Marked event) {
        Map<Long, Set<TransactionPart>> byWriter = new TreeMap<>();
        for (WriterTransactionPart each : event.shares()) {
            byWriter.computeIfAbsent(each.writerId(), none -> new HashSet<>()).add(each.share());
        }
        for (var marked : byWriter.entrySet()) {
            Optional<WriterEntry> writer = draft.table().writers().find(marked.getKey());
            if (writer.isPresent()) {
                draft.put(marked.getKey(), writer.get().without(marked.getValue()::contains));
            }
        }
    }

    /** Drops the shares in topics that the controllers have confirmed as deleted (G10). */
    public static void dropDeleted(CoordinatorResultBuilder draft, MetadataImage confirmed) {
        Predicate<PartitionId> isDeleted =
                partition -> confirmed.topic(partition.topicId()).isEmpty();
        Predicate<KafkaTransaction.Participant> isInDeleted =
                each ->
                        each instanceof KafkaTransaction.InPartition in
                                && isDeleted.test(in.partition());
        for (var each : draft.table().writers().all().entrySet()) {
            WriterEntry left = each.getValue().without(share -> isDeleted.test(share.partition()));
            draft.put(each.getKey(), left.withoutOwed(isInDeleted));
        }
    }
}
