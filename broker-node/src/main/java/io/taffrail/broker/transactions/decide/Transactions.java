// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import io.taffrail.broker.coordinator.state.Draft;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.Growth;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.Reply;
import io.taffrail.broker.coordinator.state.Share;
import io.taffrail.broker.coordinator.state.Stage;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterShare;
import io.taffrail.broker.transactions.writers.WriterRoom;
import io.taffrail.broker.transactions.writers.Writers;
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

/** Decisions about the transactions of writers (T1, T4, T5, T7, T8). */
public final class Transactions {
    /** Maximum number of a writer's shares that wait for their markers. */
    static final int MAX_UNMARKED = 4 * TransactionLimits.MAX_PARTITIONS;

    private Transactions() {}

    public static Reply decide(Draft draft, Event.Transact event) {
        Optional<WriterEntry> found =
                draft.table().writers().find(event.groupId(), event.writerId());
        if (found.isEmpty()) {
            return Writers.unknown(draft, event.groupId(), event.writerId());
        }
        WriterEntry writer = found.get();
        if (writer.stage().isPresent()) {
            return new Reply.Refused(
                    LogFailure.invalidArgument("writer", "is staged, so it needs EndTransaction"));
        }
        if (event.number() < writer.committedCount()) {
            boolean isRepeated =
                    event.number() == writer.committedCount() - 1
                            && event.digest().equals(writer.digest());
            return isRepeated ? new Reply.Done() : wrongNumber(event, writer);
        }
        if (!writer.isOpen()) {
            return aborted(writer.closedCause().orElseThrow(), "its writer is closed");
        }
        return event.number() > writer.committedCount()
                ? wrongNumber(event, writer)
                : decideNext(draft, event, writer);
    }

    private static Reply decideNext(Draft draft, Event.Transact event, WriterEntry writer) {
        Optional<LogFailure> failure = event.failure().or(() -> Moves.refusal(draft, event));
        if (failure.isPresent()) {
            String cause = causeOf(failure.get());
            Writers.close(draft, event.writerId(), cause);
            return aborted(
                    cause,
                    failure.get().field().map(field -> field + ": ").orElse("")
                            + failure.get().message());
        }
        Optional<LogFailure> obstacle = obstacle(draft, event, writer);
        if (obstacle.isPresent()) {
            return new Reply.Refused(obstacle.get());
        }
        draft.put(
                event.writerId(),
                writer.committed(event.digest(), event.shares(), draft.now().wallMs()));
        Moves.store(draft, event);
        if (event.number() + 1 == Integer.MAX_VALUE) {
            Writers.close(draft, event.writerId(), "CLOSED"); // it has no number left
        }
        return new Reply.Done();
    }

    private static String causeOf(LogFailure failure) {
        return failure.metadata().getOrDefault("cause", failure.error().name());
    }

    /** Returns why a valid transaction cannot commit yet. */
    private static Optional<LogFailure> obstacle(
            Draft draft, Event.Transact event, WriterEntry writer) {
        // Otherwise the next confirmed metadata could take the topic for deleted, and drop the
        // share.
        if (!event.shares().stream().map(Share::partition).allMatch(draft::exists)) {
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
        Optional<LogFailure> ofPositions =
                event.moves().isEmpty()
                        ? Optional.empty()
                        : Growth.ofStored(draft, event.groupId(), Moves.growth(draft, event));
        return ofPositions.or(() -> WriterRoom.ofShares(draft, event.shares().size()));
    }

    static Reply aborted(String cause, String why) {
        return new Reply.Refused(
                LogFailure.of(
                                LogError.TRANSACTION_ABORTED,
                                "the transaction is aborted (%s): %s".formatted(cause, why))
                        .with("cause", cause));
    }

    private static Reply wrongNumber(Event.Transact event, WriterEntry writer) {
        String found =
                event.number() == writer.committedCount() - 1
                        ? ", which was committed with another request"
                        : "";
        return new Reply.Refused(
                LogFailure.of(
                                LogError.WRONG_TRANSACTION,
                                "expected transaction %d, found %d%s"
                                        .formatted(writer.committedCount(), event.number(), found))
                        .with("expected", writer.committedCount()));
    }

    /** Answers a leader about those of its open transactions that are decided (T8). */
    public static Reply resolve(Draft draft, Event.Resolve event) {
        List<WriterShare> decided = new ArrayList<>();
        for (Event.Resolve.Question question : event.questions()) {
            resolve(draft, question)
                    .ifPresent(records ->
                            decided.add(
                                    new WriterShare(
                                            question.writerId(),
                                            new Share(
                                                    question.number(),
                                                    question.partition(),
                                                    records))));
        }
        return new Reply.Resolved(decided);
    }

    private static Optional<ConfirmedShare> resolve(Draft draft, Event.Resolve.Question question) {
        Optional<WriterEntry> found = draft.table().writers().find(question.writerId());
        if (found.isEmpty()) {
            draft.forgetWriter(question.writerId()); // a former coordinator cannot commit this
            return Optional.of(ConfirmedShare.NONE);
        }
        WriterEntry writer = found.get();
        if (writer.stage().isPresent()) {
            return Optional.of(ConfirmedShare.NONE)
                    .filter(none ->
                            Stages.aborts(
                                    draft,
                                    question.writerId(),
                                    new Stage.InPartition(question.partition()),
                                    question.ageMs()));
        }
        if (writer.isOpen() && question.number() >= writer.committedCount()) {
            if (question.ageMs()
                    <= Math.min(writer.terms().timeoutMs(), draft.limits().transactionMs())) {
                return Optional.empty();
            }
            Writers.close(draft, question.writerId(), "TIMEOUT");
        }
        return Optional.of(
                writer.unmarked().stream()
                        .filter(share ->
                                share.number() == question.number()
                                        && share.partition().equals(question.partition()))
                        .map(Share::records)
                        .findFirst()
                        .orElse(ConfirmedShare.NONE));
    }

    public static void marked(Draft draft, Event.Marked event) {
        Map<Long, Set<Share>> byWriter = new TreeMap<>();
        event.shares()
                .forEach(each ->
                        byWriter.computeIfAbsent(each.writerId(), none -> new HashSet<>())
                                .add(each.share()));
        byWriter.forEach((id, shares) ->
                draft.table()
                        .writers()
                        .find(id)
                        .ifPresent(writer -> draft.put(id, writer.without(shares::contains))));
    }

    /** Drops the shares in topics that the controllers have confirmed as deleted (G10). */
    public static void dropDeleted(Draft draft, MetadataImage confirmed) {
        Predicate<PartitionId> isDeleted =
                partition -> confirmed.topic(partition.topicId()).isEmpty();
        draft.table()
                .writers()
                .all()
                .forEach((id, writer) ->
                        draft.put(
                                id,
                                writer.without(share -> isDeleted.test(share.partition()))
                                        .withoutOwed(each ->
                                                each instanceof Stage.InPartition in
                                                        && isDeleted.test(in.partition()))));
    }
}
