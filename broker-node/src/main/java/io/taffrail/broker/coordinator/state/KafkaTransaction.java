// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Holds the transaction state of a Kafka producer, whose transactions span several requests. It
 * lists the partitions and consumer groups that take part. It goes from idle to open with the first
 * addition, to ending with its commit or abort, and back to idle with the last marker. The API
 * calls such a producer a staged writer.
 *
 * @param number number of transactions that are decided, which is that of the open or next one
 * @param committed outcome of the last decided one
 * @param isEnding whether the participants wait for the markers of that one. Otherwise they belong
 *     to the open one
 * @param beginTimeMs time at which the latest transaction began, or 0
 */
public record KafkaTransaction(
        int number,
        boolean committed,
        boolean isEnding,
        long beginTimeMs,
        List<Participant> participants) {
    public static final KafkaTransaction NEW = new KafkaTransaction(0, false, false, 0, List.of());

    /** Place where a transaction has a share. */
    public sealed interface Participant {}

    /** Partition with records of a transaction. */
    public record InPartition(PartitionId partition) implements Participant {}

    /** Group with pending positions of a transaction. */
    public record InGroup(String groupId) implements Participant {}

    public boolean isOpen() {
        return !isEnding && !participants.isEmpty();
    }

    /** Returns the participants that wait for their markers. */
    public List<Participant> owed() {
        return isEnding ? participants : List.of();
    }

    public KafkaTransaction with(List<Participant> more, long nowMs) {
        return new KafkaTransaction(
                number,
                committed,
                false,
                isOpen() ? beginTimeMs : nowMs,
                Stream.concat(participants.stream(), more.stream())
                        .distinct()
                        .sorted(Comparator.comparing(InGroup.class::isInstance))
                        .toList());
    }

    public KafkaTransaction decided(boolean commits) {
        return new KafkaTransaction(number + 1, commits, true, beginTimeMs, participants);
    }

    /**
     * Returns the state of a writer that is closed. Inquiries abort the shares of an open
     * transaction (K6).
     */
    KafkaTransaction closed() {
        return isOpen()
                ? new KafkaTransaction(number + 1, false, false, beginTimeMs, List.of())
                : this;
    }

    KafkaTransaction without(Predicate<Participant> marked) {
        List<Participant> left = participants.stream().filter(marked.negate()).toList();
        return isEnding
                ? new KafkaTransaction(number, committed, !left.isEmpty(), beginTimeMs, left)
                : this;
    }
}
