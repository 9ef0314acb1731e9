// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.CtrlCSignal;
import io.taffrail.cli.ProgressLine;
import io.taffrail.cli.Streams;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.ReassignmentStatus;
import io.taffrail.client.admin.ReplicaDescription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Waits until partition reassignments are finished, and shows their progress. Ctrl-C ends only the
 * waiting, not the reassignments.
 */
final class ReassignmentWait {
    private static final Duration LOOK_EVERY = Duration.ofMillis(500);

    private final Admin admin;
    private final Streams streams;

    ReassignmentWait(Admin admin, Streams streams) {
        this.admin = admin;
        this.streams = streams;
    }

    /**
     * Waits for the reassignments of some partitions.
     *
     * @param topic the topic to watch; empty: all topics
     * @param partitions which partitions of these topics to watch
     * @throws CommandFailedException if one was cancelled meanwhile
     */
    void run(String topic, Predicate<PartitionRef> partitions)
            throws CommandFailedException, InterruptedException {
        ReassignmentProgressTracker progress = new ReassignmentProgressTracker();
        ProgressLine line = new ProgressLine(streams);
        try (CtrlCSignal interruption = CtrlCSignal.listen(() -> {})) {
            look(progress, topic, partitions);
            while (!progress.isDone() && !interruption.asked()) {
                if (progress.hasJustStalled()) {
                    line.end();
                    streams.err()
                            .println(
                                    "the reassignments make no progress: 'taffrail cluster health' shows whether they wait for a broker");
                }
                line.show(nanos -> progress.text());
                Thread.sleep(LOOK_EVERY.toMillis());
                look(progress, topic, partitions);
            }
        } finally {
            line.end();
        }
        if (progress.isDone()) {
            requireNotCancelled(progress.lastSeen());
        }
        streams.err()
                .println(
                        progress.isDone()
                                ? "no reassignments in progress; finished while waiting: "
                                        + progress.total()
                                : "the reassignments continue: " + progress.text());
    }

    private void requireNotCancelled(List<ReassignmentStatus> ended) throws CommandFailedException {
        Map<String, List<PartitionDescription>> topics = new HashMap<>();
        List<PartitionRef> cancelled = new ArrayList<>();
        for (ReassignmentStatus move : ended) {
            List<PartitionDescription> now =
                    topics.computeIfAbsent(move.partition().topic(), this::partitionsOf);
            int number = move.partition().partition();
            if (number < now.size() && isAsBefore(move, now.get(number))) {
                cancelled.add(move.partition());
            }
        }
        if (!cancelled.isEmpty()) {
            throw new CommandFailedException(
                    "reassignments that were cancelled: %d of %d, such as that of %s"
                            .formatted(cancelled.size(), ended.size(), cancelled.get(0)));
        }
    }

    private List<PartitionDescription> partitionsOf(String topic) {
        try {
            return TaffrailClient.await(admin.describeTopic(topic)).partitions();
        } catch (TaffrailException e) {
            streams.err()
                    .println("cannot check the result in topic '" + topic + "': " + e.getMessage());
            return List.of();
        }
    }

    private static boolean isAsBefore(ReassignmentStatus move, PartitionDescription now) {
        Set<Integer> before = new HashSet<>(move.brokerIds());
        before.removeAll(move.addingBrokerIds());
        return now.removingBrokerIds().isEmpty() // else this broker does not know of the end yet
                && before.equals(
                        now.replicas().stream()
                                .map(ReplicaDescription::brokerId)
                                .collect(Collectors.toSet()));
    }

    private void look(
            ReassignmentProgressTracker progress,
            String topic,
            Predicate<PartitionRef> partitions) {
        progress.update(
                TaffrailClient.await(admin.listReassignments(topic)).stream()
                        .filter(status -> partitions.test(status.partition()))
                        .toList());
    }
}
