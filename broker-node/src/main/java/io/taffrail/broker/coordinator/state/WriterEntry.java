// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Holds what a coordinator stores about one transactional producer (writer). An abort closes the
 * writer, so a count of its commits and the cause of its close tell the outcomes of all its
 * transactions.
 *
 * @param committedCount number of committed transactions, which is the number of the next one
 * @param digest hash of the request that committed last (T4)
 * @param closedCause why it commits nothing more, or empty while it is open
 * @param usedTimeMs time at which it was opened, last committed, or was closed, plus later {@code
 *     CoordinatorDowntimeDecisions}
 * @param unmarked committed shares whose markers are not confirmed yet (T7)
 * @param stage present for a staged writer
 */
public record WriterEntry(
        WriterOptions terms,
        int committedCount,
        String digest,
        Optional<String> closedCause,
        long usedTimeMs,
        List<TransactionPart> unmarked,
        Optional<KafkaTransaction> stage,
        UnknownFields unknown) {

    public static WriterEntry opened(WriterOptions terms, long nowMs) {
        return new WriterEntry(
                terms,
                0,
                "",
                Optional.empty(),
                nowMs,
                List.of(),
                Optional.empty(),
                UnknownFields.NONE);
    }

    public boolean isOpen() {
        return closedCause.isEmpty();
    }

    /** Returns whether no client or partition needs more than "unknown" as an answer (T9). */
    public boolean mayBeForgotten() {
        return !isOpen() && isSettled();
    }

    /** Returns whether no partition or group waits for a marker. */
    public boolean isSettled() {
        return unmarked.isEmpty() && stage.filter(KafkaTransaction::isEnding).isEmpty();
    }

    public WriterEntry at(KafkaTransaction next, long nowMs) {
        boolean commits = next.isEnding() && next.committed();
        return new WriterEntry(
                terms,
                committedCount + (commits ? 1 : 0),
                digest,
                closedCause,
                nowMs,
                unmarked,
                Optional.of(next),
                unknown);
    }

    public WriterEntry withoutOwed(Predicate<KafkaTransaction.Participant> marked) {
        return new WriterEntry(
                terms,
                committedCount,
                digest,
                closedCause,
                usedTimeMs,
                unmarked,
                stage.map(present -> present.without(marked)),
                unknown);
    }

    public WriterEntry closed(String cause, long nowMs) {
        return isOpen()
                ? new WriterEntry(
                        terms,
                        committedCount,
                        digest,
                        Optional.of(cause),
                        nowMs,
                        unmarked,
                        stage.map(KafkaTransaction::closed),
                        unknown)
                : this;
    }

    public WriterEntry withCause(String cause) {
        return new WriterEntry(
                terms,
                committedCount,
                digest,
                Optional.of(cause),
                usedTimeMs,
                unmarked,
                stage,
                unknown);
    }

    public long unusedMs(DecisionTime now) {
        return now.soundWallMs().orElse(usedTimeMs) - usedTimeMs;
    }

    public WriterEntry usedAt(long timeMs) {
        return new WriterEntry(
                terms, committedCount, digest, closedCause, timeMs, unmarked, stage, unknown);
    }

    public WriterEntry withoutName() {
        return new WriterEntry(
                terms.withoutName(),
                committedCount,
                digest,
                closedCause,
                usedTimeMs,
                unmarked,
                stage,
                unknown);
    }

    public WriterEntry committed(String requestDigest, List<TransactionPart> shares, long nowMs) {
        List<TransactionPart> all = Stream.concat(unmarked.stream(), shares.stream()).toList();
        return new WriterEntry(
                terms, committedCount + 1, requestDigest, closedCause, nowMs, all, stage, unknown);
    }

    public WriterEntry without(Predicate<TransactionPart> marked) {
        List<TransactionPart> left = unmarked.stream().filter(marked.negate()).toList();
        return new WriterEntry(
                terms, committedCount, digest, closedCause, usedTimeMs, left, stage, unknown);
    }
}
