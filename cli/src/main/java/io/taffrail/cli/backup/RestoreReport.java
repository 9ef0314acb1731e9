// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.cli.Plural;
import io.taffrail.cli.StandardError;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.client.control.ClusterRestore;
import io.taffrail.client.control.RecoveryPoint;

/**
 * Prints what restoring a backup will do, with its losses and warnings, and afterwards what was
 * restored.
 */
record RestoreReport(Streams streams, ClusterRestore request, ClusterRestore.Plan plan) {
    TextTable table() {
        TextTable table =
                new TextTable(
                        "TOPIC", "PARTITIONS", "REPLICAS", "OFFSETS", "BYTES TO FETCH", "NOTES");
        table.omitIfEmpty("NOTES");
        for (ClusterRestore.Topic topic : plan.topics()) {
            table.row(
                    topic.name(),
                    topic.partitions(),
                    topic.replicas(),
                    topic.offsets(),
                    topic.fetchedBytes(),
                    topic.excluded() ? "returns empty: backup.enable=false" : "");
        }
        return table;
    }

    private boolean isOfTopic() {
        return !request.topic().isEmpty();
    }

    void explain() {
        RecoveryPoint point = plan.point();
        StandardError err = streams.err();
        err.println(
                "This %s back to %s, %s ago. Later records are not restored."
                        .formatted(
                                plan.resumed() ? "continues the restore that goes" : "goes",
                                point.time(),
                                RecoveryPointOptions.ageOf(point)));
        if (!request.copyName().isEmpty()) {
            err.println(
                    "The copy has no groups or queues, and keeps its records until you delete it. '%s' does not change."
                            .formatted(request.topic()));
        } else if (isOfTopic()) {
            if (!plan.resumed()) {
                err.println(
                        "It also restores the positions of %s and the jobs of %s."
                                .formatted(
                                        Plural.of(plan.groups(), "group"),
                                        Plural.of(plan.queues().size(), "queue")));
            }
        } else {
            err.println(
                    "It also restores the positions of groups, queues, %s and %s."
                            .formatted(
                                    Plural.of(plan.users(), "user"),
                                    Plural.of(plan.rules(), "rule")));
            err.println(
                    "Later offsets are used again, so offsets and names of jobs that programs have stored since then will mean other records. Give a job's key with such a name.");
            err.println(
                    request.takeOver()
                            ? "This cluster takes over from the cluster %s."
                                    .formatted(point.clusterId())
                            : "This is a rehearsal of the cluster %s: it never writes to the store, and cannot become a take-over."
                                    .formatted(point.clusterId()));
        }
        plan.losses().forEach(err::warn);
        plan.warnings().forEach(err::warn);
    }

    void conclude() {
        streams.err()
                .println(
                        "restored %s as of %s"
                                .formatted(
                                        isOfTopic()
                                                ? "the topic '" + plan.topics().get(0).name() + "'"
                                                : Plural.of(plan.topics().size(), "topic"),
                                        plan.point().time()));
        if (request.copyName().isEmpty()
                && plan.topics().stream().anyMatch(topic -> topic.name().endsWith("-changelog"))) {
            streams.err()
                    .println(
                            "before you start Kafka Streams, delete its state.dir: that is ahead of the restored topics, so it would count records twice");
        }
    }
}
