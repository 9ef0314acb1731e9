// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import static io.taffrail.model.Invariants.check;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Holds what a coordinator stores about one transactional producer (writer). Immutable.
 *
 * <p>There is no record for each transaction. A writer numbers its transactions from 0, and an
 * abort closes it, so a count and a cause tell all outcomes. With a {@code committedCount} of 3:
 *
 * <pre>
 *   transaction   writer is open     writer is closed
 *   0, 1, 2       committed          committed
 *   3             may commit next    aborted
 *   4 and above   not its turn yet   aborted
 * </pre>
 *
 * <p>A share is what one transaction wrote to one partition. Suppose that transaction 2 committed 5
 * records in partition A, and a failed attempt of it left 4 records in B. Then {@code unmarked}
 * lists only the share in A. When the leaders ask, A is told to commit 5 records, and B to commit
 * none (T8). Once A's marker is committed, the share leaves the list, and the entry is as small as
 * before.
 *
 * <p>A writer of a Kafka client can abort and continue. Its outcome is in {@code stage} instead.
 *
 * @param committedCount number of committed transactions, which is the number of the next one. It
 *     never decreases, and stays as it is once the writer is closed (T2).
 * @param digest hash of the request that committed last. It tells a retry of that request from
 *     other records under the same number (T4).
 * @param closedCause why it commits nothing more, or empty while it is open. A closed writer never
 *     opens again, although its cause may be replaced.
 * @param usedTimeMs time at which it was opened, last committed, or was closed. Later time without
 *     a coordinator is added to it (G13).
 * @param unmarked committed shares whose markers are not confirmed yet (T7). The writer is not
 *     forgotten while it lists one, because the leader of an unknown writer's share aborts it (T9).
 * @param stage state of its Kafka transaction; present only for the writer of a Kafka client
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

    /**
     * Returns the writer at the next stage of its Kafka transaction. A stage that commits it raises
     * the count.
     */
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

    /** Returns the writer after these participants of its Kafka transaction have their markers. */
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

    /**
     * Returns the writer closed for this cause. One that is closed already keeps its first cause.
     */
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

    /** Replaces the cause of a closed writer, for example to free its name (T2). */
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

    /** Returns the time since its last use, or 0 while the wall clock cannot be trusted (P16). */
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

    /** Returns the writer after its next transaction has committed these shares. */
    public WriterEntry committed(String requestDigest, List<TransactionPart> shares, long nowMs) {
        check(isOpen(), "a writer that is closed for %s commits", closedCause);
        List<TransactionPart> all = Stream.concat(unmarked.stream(), shares.stream()).toList();
        return new WriterEntry(
                terms, committedCount + 1, requestDigest, closedCause, nowMs, all, stage, unknown);
    }

    /** Returns the writer without the shares that need no marker any more. */
    public WriterEntry without(Predicate<TransactionPart> marked) {
        List<TransactionPart> left = unmarked.stream().filter(marked.negate()).toList();
        return new WriterEntry(
                terms, committedCount, digest, closedCause, usedTimeMs, left, stage, unknown);
    }
}
