// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.coordinator.LeaderQueries.Question;
import io.taffrail.broker.queues.decide.QueueStatistics;
import io.taffrail.broker.queues.decide.QueueStatistics.Partition;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Holds the offsets and times that partition leaders have reported for the description of work
 * queues, and computes from them the number of unread records and the age of the oldest. A figure
 * is empty if its leader did not answer.
 *
 * @param committed answers about the records that a queue can read
 * @param all answers that include open transactions, and the records behind them
 */
record SurveyAnswers(Map<Question, OffsetResult> committed, Map<Question, OffsetResult> all) {
    SurveyAnswers with(SurveyAnswers later) {
        return new SurveyAnswers(merged(committed, later.committed), merged(all, later.all));
    }

    private static Map<Question, OffsetResult> merged(
            Map<Question, OffsetResult> first, Map<Question, OffsetResult> second) {
        Map<Question, OffsetResult> both = new HashMap<>(first);
        both.putAll(second);
        return both;
    }

    Optional<Long> start(Partition partition) {
        return offset(committed.get(Question.earliest(partition.id())));
    }

    Optional<Long> end(Partition partition) {
        return offset(all.get(Question.latest(partition.id())));
    }

    Optional<Long> stableEnd(Partition partition) {
        return offset(committed.get(Question.latest(partition.id())));
    }

    private static Optional<Long> offset(OffsetResult result) {
        return Optional.ofNullable(result)
                .filter(OffsetResult::hasPosition)
                .map(found -> found.getPosition().getOffset());
    }

    /**
     * Returns the number of records from {@code from} up to {@code end} that are to become tasks.
     */
    private static long between(Partition partition, long from, long end) {
        return partition
                .census()
                .count(from, Math.min(end, partition.cursor().limit().orElse(end)));
    }

    /** Returns the questions about committed records that the two ages of a queue need. */
    Stream<Question> appendTimes(QueueStatistics figures) {
        return figures.partitions().stream()
                .flatMap(each ->
                        Stream.of(
                                oldest(each, each.unfinishedOffset()),
                                oldest(each, figures.due().get(each.id()).undatedOffset())))
                .flatMap(Optional::stream);
    }

    /**
     * Returns the question for the first committed record from an offset on, if there may be one.
     */
    private Optional<Question> oldest(Partition partition, long from) {
        return stableEnd(partition)
                .filter(end -> between(partition, from, end) > 0)
                .map(end -> Question.appendOf(partition.id(), from));
    }

    /**
     * Returns the question for the first record that waits for an open transaction, if one does.
     */
    Optional<Question> firstBlocked(Partition partition) {
        return stableEnd(partition)
                .map(stable -> Math.max(stable, partition.cursor().position().offset()))
                .filter(first -> between(partition, first, end(partition).orElse(first)) > 0)
                .map(first -> Question.appendOf(partition.id(), first));
    }

    Optional<Long> unread(Partition partition) {
        return firstUnread(partition)
                .flatMap(from -> end(partition).map(end -> between(partition, from, end)));
    }

    /** Returns whether {@link #unread} is known and exact, and not only an upper bound (Q15). */
    boolean isUnreadExact(Partition partition) {
        Optional<Long> until =
                end(partition).map(end -> Math.min(end, partition.cursor().limit().orElse(end)));
        return firstUnread(partition)
                .flatMap(from -> until.map(end -> partition.census().covers(from, end)))
                .orElse(false);
    }

    /** Skips a rest that has only the ends of transactions, and aborted records. */
    private Optional<Long> firstUnread(Partition partition) {
        boolean hasNoRecord =
                oldest(partition, partition.unfinishedOffset())
                        .map(committed::get)
                        .filter(found -> !found.hasError() && !found.hasPosition())
                        .isPresent();
        long cursor = partition.cursor().position().offset();
        return stableEnd(partition).map(stable -> hasNoRecord ? Math.max(stable, cursor) : cursor);
    }

    /** Returns the longest time for which an unfinished record has been due. */
    Optional<Long> dueAgeMs(Partition partition, QueueStatistics.Due due, long nowMs) {
        return ageMs(partition, due.undatedOffset(), nowMs - due.delayMs())
                .map(ageMs -> Math.max(ageMs, nowMs - due.knownMs()));
    }

    /** Returns the age of the first record from an offset on, or 0 if there is none. */
    Optional<Long> ageMs(Partition partition, long from, long nowMs) {
        Optional<OffsetResult> found =
                oldest(partition, from)
                        .map(committed::get)
                        .filter(result -> result.hasError() || result.hasTimestampMs())
                        .or(() -> firstBlocked(partition).map(all::get));
        if (stableEnd(partition).isEmpty() || found.filter(OffsetResult::hasError).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                found.filter(OffsetResult::hasTimestampMs)
                        .map(result -> Math.max(0, nowMs - result.getTimestampMs()))
                        .orElse(0L));
    }
}
