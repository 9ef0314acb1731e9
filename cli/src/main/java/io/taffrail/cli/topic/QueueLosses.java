// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import io.taffrail.cli.Table;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueDescription;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Warnings about the queues that lose tasks or dead letters with the records of a topic. They cover
 * the queues that the caller may describe, and never make a command fail.
 */
final class QueueLosses {
    private static final Duration AT_MOST = Duration.ofSeconds(6);

    private final Connection connection;
    private final Streams streams;
    private final String topic;
    private List<QueueDescription> before = List.of();
    private Optional<String> failure = Optional.empty();

    QueueLosses(Connection connection, Streams streams, String topic) {
        this.connection = connection;
        this.streams = streams;
        this.topic = topic;
    }

    /**
     * Notes the figures before the change. That also lets the coordinators count the newest
     * records.
     */
    void prepare() {
        before = describe();
    }

    /** Returns the queues that use the topic, or warns that they are unknown. */
    List<QueueDescription> queues() {
        List<QueueDescription> queues = describe();
        failure.ifPresent(why -> streams.err().warn("cannot tell which queues use it: " + why));
        return queues;
    }

    void warnOfTrim() {
        for (QueueDescription after : before.isEmpty() ? before : describe()) {
            for (QueueDescription queue : before) {
                if (queue.queue().equals(after.queue())) {
                    boolean isQuiet =
                            ends(queue).equals(ends(after)); // or some are not counted yet
                    warn(
                            after,
                            after.expiredTotal() - queue.expiredTotal(),
                            isQuiet && queue.unreadExact(),
                            after.deadLettersExpiredTotal() - queue.deadLettersExpiredTotal(),
                            isQuiet && queue.deadLettersExact());
                }
            }
        }
        warnOfFailure();
    }

    private static List<OptionalLong> ends(QueueDescription queue) {
        return queue.partitions().stream().map(QueueDescription.Partition::endOffset).toList();
    }

    void warnOfDeletion() {
        for (QueueDescription queue : before) {
            streams.err()
                    .println(
                            "warning: the queue '%s' uses this topic: create the topic again, or delete the queue"
                                    .formatted(queue.queue()));
            long open = 0;
            long offsetsHere = 0;
            long offsetsElsewhere = 0; // UNREAD covers both topics during a redrive
            for (QueueDescription.Partition each : queue.partitions()) {
                long end = each.redriveOffset().orElse(each.endOffset().orElse(0));
                long offsets = Math.max(0, end - each.nextOffset());
                if (each.partition().topic().equals(topic)) {
                    open += each.open();
                    offsetsHere += offsets;
                } else {
                    offsetsElsewhere += offsets;
                }
            }
            long unread = queue.unread().orElse(0);
            long most = Math.min(unread, offsetsHere);
            long least = queue.unreadExact() ? Math.max(0, unread - offsetsElsewhere) : 0;
            long letters =
                    queue.settings().topic().equals(topic) ? 0 : queue.deadLetters().orElse(0);
            warn(queue, open + most, least == most, letters, queue.deadLettersExact());
        }
        warnOfFailure();
    }

    private void warn(
            QueueDescription queue,
            long unfinished,
            boolean isUnfinishedExact,
            long deadLetters,
            boolean areLettersExact) {
        if (queue.unread().isEmpty()) {
            failure =
                    Optional.of(
                            "a leader did not answer for the queue '%s'".formatted(queue.queue()));
        } else if (unfinished > 0 || deadLetters > 0) {
            streams.err()
                    .println(
                            "warning: the queue '%s' has lost unfinished records: %s, dead letters: %s"
                                    .formatted(
                                            queue.queue(),
                                            Table.count(unfinished, isUnfinishedExact),
                                            Table.count(deadLetters, areLettersExact)));
        }
    }

    private void warnOfFailure() {
        failure.ifPresent(
                why ->
                        streams.err()
                                .println(
                                        "warning: cannot tell whether queues have lost tasks: "
                                                + why));
    }

    private List<QueueDescription> describe() {
        try (TaffrailClient client = connection.open(AT_MOST)) {
            Admin admin = client.admin();
            return TaffrailClient.await(admin.listQueues()).stream()
                    .filter(
                            queue ->
                                    queue.settings().topic().equals(topic)
                                            || queue.settings().deadTopic().equals(topic))
                    .map(queue -> TaffrailClient.await(admin.describeQueue(queue.queue())))
                    .toList();
        } catch (TaffrailException e) {
            failure = Optional.of(e.getMessage());
            return List.of();
        }
    }
}
