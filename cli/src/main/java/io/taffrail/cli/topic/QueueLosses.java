// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.Connection;
import io.taffrail.cli.Streams;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueDescription;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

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
                    warn(
                            after,
                            after.expiredTotal() - queue.expiredTotal(),
                            lostLetters(queue, after));
                }
            }
        }
        warnOfFailure();
    }

    /** Also compares the present letters, because a coordinator of version 1.0.0 has no total. */
    private static long lostLetters(QueueDescription first, QueueDescription second) {
        return Math.max(
                second.deadLettersExpiredTotal() - first.deadLettersExpiredTotal(),
                first.deadLetters().orElse(0) - second.deadLetters().orElse(Long.MAX_VALUE));
    }

    void warnOfDeletion() {
        for (QueueDescription queue : before) {
            streams.err()
                    .println(
                            "warning: the queue '%s' uses this topic: create the topic again, or delete the queue"
                                    .formatted(queue.queue()));
            long open =
                    queue.partitions().stream()
                            .filter(each -> each.partition().topic().equals(topic))
                            .mapToLong(QueueDescription.Partition::open)
                            .sum();
            long unread = queue.unread().orElse(0);
            long redriven =
                    Math.min(
                            unread,
                            queue.partitions().stream()
                                    .mapToLong(
                                            each ->
                                                    each.redriveOffset().orElse(each.nextOffset())
                                                            - each.nextOffset())
                                    .sum());
            if (queue.settings().topic().equals(topic)) {
                warn(queue, open + unread - redriven, 0);
            } else {
                warn(queue, open + redriven, queue.deadLetters().orElse(0));
            }
        }
        warnOfFailure();
    }

    private void warn(QueueDescription queue, long unfinished, long deadLetters) {
        if (queue.unread().isEmpty()) {
            failure =
                    Optional.of(
                            "a leader did not answer for the queue '%s'".formatted(queue.queue()));
        } else if (unfinished > 0 || deadLetters > 0) {
            streams.err()
                    .println(
                            "warning: the queue '%s' has lost unfinished records: %d, dead letters: %d"
                                    .formatted(queue.queue(), unfinished, deadLetters));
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
            if (!e.code().equals("UNIMPLEMENTED")) { // such a cluster has no queues
                failure = Optional.of(e.getMessage());
            }
            return List.of();
        }
    }
}
