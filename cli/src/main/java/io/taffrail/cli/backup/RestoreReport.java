// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.api.v1.RecoveryPoint;
import io.taffrail.api.v1.RestoreClusterRequest;
import io.taffrail.api.v1.RestoreClusterResponse;
import io.taffrail.api.v1.TopicOfPoint;
import io.taffrail.cli.Plural;
import io.taffrail.cli.StandardError;
import io.taffrail.cli.Streams;
import io.taffrail.cli.Table;
import java.util.stream.IntStream;

/** Words about a restore, before and after it. */
record RestoreReport(Streams streams, RestoreClusterRequest request, RestoreClusterResponse plan) {
    Table table() {
        Table table =
                new Table("TOPIC", "PARTITIONS", "REPLICAS", "OFFSETS", "BYTES TO FETCH", "NOTES");
        table.omitIfEmpty("NOTES");
        for (TopicOfPoint topic : plan.getTopicsList()) {
            long offsets =
                    IntStream.range(0, topic.getEndOffsetsCount())
                            .mapToLong(i -> topic.getEndOffsets(i) - topic.getStartOffsets(i))
                            .sum();
            table.row(
                    topic.getTopic(),
                    topic.getEndOffsetsCount(),
                    topic.getReplicationFactor(),
                    offsets,
                    topic.getFetchedBytes(),
                    topic.getExcluded() ? "returns empty: backup.enable=false" : "");
        }
        return table;
    }

    private boolean isOfTopic() {
        return !request.getTopic().isEmpty();
    }

    void explain() {
        RecoveryPoint point = plan.getPoint();
        StandardError err = streams.err();
        err.println(
                "This %s back to %s, %s ago. Later records are not restored."
                        .formatted(
                                plan.getResumed() ? "continues the restore that goes" : "goes",
                                PointOptions.timeOf(point),
                                PointOptions.ageOf(point)));
        if (isOfTopic()) {
            err.println(
                    "Groups have no positions in the restored topic. Consumers that wait for it begin as new groups do.");
        } else {
            err.println(
                    "It also restores the positions of groups, queues, %s and %s."
                            .formatted(
                                    Plural.of(plan.getUserCount(), "user"),
                                    Plural.of(plan.getRuleCount(), "rule")));
            err.println(
                    request.getTakeOver()
                            ? "This cluster takes over from the cluster %s."
                                    .formatted(point.getClusterId())
                            : "This is a rehearsal of the cluster %s: it never writes to the store, and cannot become a take-over."
                                    .formatted(point.getClusterId()));
        }
        plan.getLossesList().forEach(err::warn);
        plan.getWarningsList().forEach(err::warn);
    }

    void conclude() {
        streams.err()
                .println(
                        "restored %s as of %s"
                                .formatted(
                                        isOfTopic()
                                                ? "the topic '" + request.getTopic() + "'"
                                                : Plural.of(plan.getTopicsCount(), "topic"),
                                        PointOptions.timeOf(plan.getPoint())));
    }
}
