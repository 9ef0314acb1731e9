// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.Interruption;
import io.taffrail.cli.ProgressLine;
import io.taffrail.cli.Streams;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import java.time.Duration;
import java.util.function.Predicate;

/** Waits until reassignments are finished. Ctrl-C ends only the waiting, not the reassignments. */
final class MoveWatch {
    private static final Duration LOOK_EVERY = Duration.ofMillis(500);

    private final Admin admin;
    private final Streams streams;

    MoveWatch(Admin admin, Streams streams) {
        this.admin = admin;
        this.streams = streams;
    }

    /**
     * Waits for the reassignments of some partitions.
     *
     * @param topic the topic to watch; empty: all topics
     * @param partitions which partitions of these topics to watch
     */
    void run(String topic, Predicate<PartitionRef> partitions) throws InterruptedException {
        MoveProgress progress = new MoveProgress();
        ProgressLine line = new ProgressLine(streams);
        try (Interruption interruption = Interruption.listen(() -> {})) {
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
        streams.err()
                .println(
                        progress.isDone()
                                ? "no reassignments in progress; finished while waiting: "
                                        + progress.total()
                                : "the reassignments continue: " + progress.text());
    }

    private void look(MoveProgress progress, String topic, Predicate<PartitionRef> partitions) {
        progress.update(
                TaffrailClient.await(admin.listReassignments(topic)).stream()
                        .filter(status -> partitions.test(status.partition()))
                        .toList());
    }
}
