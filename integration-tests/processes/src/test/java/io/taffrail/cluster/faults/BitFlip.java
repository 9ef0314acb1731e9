// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.ReplicaLog;
import io.taffrail.model.TopicPartition;
import io.taffrail.testsupport.EntryDamage;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Fault in which a bit changes in a node's oldest record of the first partition. The node must find
 * and repair that by itself.
 */
public record BitFlip(int node) implements Fault {
    @Override
    public void strike(Stage stage) throws Exception {
        Path data = stage.cluster().node(node).data();
        TopicPartition partition =
                new TopicPartition(
                        stage.topic(), stage.observer().topic(node, stage.topic()).topicId(), 0);
        Deadline.await("node " + node + " has records", () -> isSound(data, partition));
        EntryDamage.VALUE.inNode(data, stage.topic(), 0);
        assertThat(isSound(data, partition)).as("the changed log is sound").isFalse();
        Deadline.require("node " + node + " has repaired its log", () -> isSound(data, partition));
    }

    private boolean isSound(Path data, TopicPartition partition) {
        try {
            ReplicaLog log = ReplicaLog.read(node, data, partition);
            return log.damage().isEmpty() && log.entries().size() > 1;
        } catch (IOException e) {
            return false; // the repair replaces files
        }
    }

    @Override
    public String toString() {
        return "BIT_FLIP";
    }
}
