// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static io.taffrail.console.records.LossAmounts.UNKNOWN;
import static io.taffrail.console.records.LossAmounts.among;
import static io.taffrail.console.records.LossAmounts.sum;
import static io.taffrail.console.records.LossAmounts.upTo;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.QueueReset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Says in sentences, as {@link LossWarnings} does, which jobs and dead letters a work queue would
 * lose by a change. Pure.
 */
public final class QueueLossWarnings {
    private QueueLossWarnings() {}

    /** Returns the jobs and dead letters among the deleted records, if there are any. */
    static Optional<String> ofRecords(
            QueueDescription queue, Map<PartitionRef, PartitionOffsetRange> deleted) {
        long open = 0;
        long unread = 0;
        long letters = 0;
        for (QueueDescription.Partition each : queue.partitions()) {
            // In the dead topic, the records before the redrive's offset are jobs again.
            long end = each.endOffset().orElse(UNKNOWN);
            long jobsEnd = each.redriveOffset().orElse(end);
            open += openAmong(deleted, each);
            unread = sum(unread, among(deleted, each.partition(), each.nextOffset(), jobsEnd));
            if (each.redriveOffset().isPresent()) {
                letters = sum(letters, among(deleted, each.partition(), jobsEnd, end));
            }
        }
        // The queue's own figures leave out aborted records and the markers of transactions.
        long jobs = sum(open, Math.min(unread, queue.unread().orElse(UNKNOWN)));
        letters = Math.min(letters, queue.deadLetters().orElse(UNKNOWN));
        List<String> lost = new ArrayList<>();
        if (jobs > 0) {
            lost.add(upTo(jobs, "unfinished job"));
        }
        if (letters > 0) {
            lost.add(upTo(letters, "dead letter"));
        }
        return lost.isEmpty()
                ? Optional.empty()
                : Optional.of(sentence(queue, "lose " + String.join(" and ", lost)));
    }

    private static long openAmong(
            Map<PartitionRef, PartitionOffsetRange> ranges, QueueDescription.Partition each) {
        return Math.min(
                each.open(),
                among(ranges, each.partition(), each.unfinishedOffset(), each.nextOffset()));
    }

    /**
     * Returns what the deletion of the queue destroys. Nothing holds its dead letters afterwards.
     */
    public static List<String> ofDeletion(QueueDescription queue) {
        Map<PartitionRef, PartitionOffsetRange> all = new HashMap<>();
        queue.partitions().stream()
                .filter(each -> each.redriveOffset().isEmpty())
                .forEach(each ->
                        all.put(
                                each.partition(),
                                new PartitionOffsetRange(each.partition(), 0, UNKNOWN)));
        List<String> losses = new ArrayList<>();
        ofRecords(queue, all).ifPresent(losses::add);
        ofRedrive(queue).ifPresent(losses::add);
        long letters = queue.deadLetters().orElse(UNKNOWN);
        if (letters > 0) {
            losses.add(
                    sentence(
                            queue,
                            "leave %s to the retention of '%s', which deletes old ones at once"
                                    .formatted(
                                            upTo(letters, "dead letter"),
                                            queue.settings().deadTopic())));
        }
        return losses;
    }

    /**
     * Returns what a reset drops and repeats.
     *
     * @param plan result of the same reset as a dry run
     */
    public static List<String> ofReset(QueueDescription queue, List<QueueReset> plan) {
        Map<PartitionRef, PartitionOffsetRange> passed = new HashMap<>();
        long dropped = 0;
        long repeated = 0;
        for (QueueReset each : plan) {
            PartitionRef partition = PartitionRef.of(queue.settings().topic(), each.partition());
            if (each.dropped() > 0) {
                passed.put(partition, new PartitionOffsetRange(partition, 0, each.offset()));
            }
            dropped += each.skipped();
            repeated += each.repeated();
        }
        for (QueueDescription.Partition each : queue.partitions()) {
            dropped += openAmong(passed, each);
        }
        List<String> losses = new ArrayList<>();
        if (dropped > 0) {
            losses.add(
                    sentence(queue, "drop " + upTo(dropped, "unfinished job"))
                            + ", scheduled ones too");
        }
        if (repeated > 0) {
            losses.add(
                    sentence(queue, "run " + upTo(repeated, "job"))
                            + " again, also those that are done");
        }
        ofRedrive(queue).ifPresent(losses::add);
        return losses;
    }

    private static Optional<String> ofRedrive(QueueDescription queue) {
        long unfinished = 0;
        for (QueueDescription.Partition each : queue.partitions()) {
            if (each.redriveOffset().isPresent()) {
                unfinished += each.open() + each.redriveOffset().getAsLong() - each.nextOffset();
            }
        }
        return unfinished <= 0
                ? Optional.empty()
                : Optional.of(
                        sentence(queue, "end its redrive, and turn ")
                                + upTo(unfinished, "unfinished job")
                                + " back into dead letters");
    }

    private static String sentence(QueueDescription queue, String effect) {
        return "queue '%s' would %s".formatted(queue.queue(), effect);
    }
}
