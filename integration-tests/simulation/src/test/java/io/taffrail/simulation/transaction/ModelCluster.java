// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transaction;

import io.taffrail.broker.group.PartitionId;
import io.taffrail.model.TopicId;
import java.util.ArrayList;
import java.util.List;

/** Cluster of one history: a coordinator, the partitions of one topic, and four clients. */
final class ModelCluster {
    static final String GROUP = "billing";
    static final String INPUT_TOPIC = "orders";
    static final PartitionId INPUT = new PartitionId(new TopicId(1, 1), 0);
    static final TopicId OUTPUT = new TopicId(2, 2);
    static final String OUTPUT_TOPIC = "invoices";
    static final int PARTITIONS = 3;

    private static final int CLIENTS_END_MS = 2_100;
    private static final int END_MS = CLIENTS_END_MS + 4 * ModelWorld.TIMEOUT_MS;

    private final ModelWorld world;
    private final TransactionInvariants invariants;
    private final ModelGroup group;
    private final List<ModelPartition> partitions = new ArrayList<>();

    ModelCluster(long seed, TransactionBug bug) {
        world = new ModelWorld(seed, bug);
        invariants = new TransactionInvariants(world);
        group = new ModelGroup(this);
    }

    /** Runs the history. Throws {@link TransactionInvariants.Violation} if it is wrong. */
    void run() {
        group.start();
        for (int i = 0; i < PARTITIONS; i++) {
            partitions.add(new ModelPartition(this, i));
        }
        partitions.forEach(ModelPartition::start);
        // Each client has a rival while the faults last.
        for (int endMs : List.of(CLIENTS_END_MS, ModelWorld.FAULTS_END_MS)) {
            new ModelWriter(this, "", endMs).start();
            new ModelWriter(this, "importer", endMs).start();
        }
        while (world.nowMs() < END_MS) {
            group.step();
            partitions.forEach(ModelPartition::step);
            world.runFor(1);
        }
        invariants.checkEnd(partitions);
    }

    ModelWorld world() {
        return world;
    }

    TransactionInvariants invariants() {
        return invariants;
    }

    ModelGroup group() {
        return group;
    }

    ModelPartition partition(int number) {
        return partitions.get(number);
    }
}
