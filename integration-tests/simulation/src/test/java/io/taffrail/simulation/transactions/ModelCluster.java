// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.TopicId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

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

    ModelCluster(long seed, ModelOdds odds, TransactionBug bug) {
        world = new ModelWorld(seed, odds, bug);
        invariants = new TransactionInvariants(world);
        group = new ModelGroup(this);
    }

    /** Runs the history. Throws {@link TransactionInvariants.Violation} if it is wrong. */
    void run() {
        run(any -> {});
    }

    /** Does the same, and runs a script before the clients begin. */
    void run(Consumer<ModelCluster> opening) {
        group.start();
        for (int i = 0; i < PARTITIONS; i++) {
            partitions.add(new ModelPartition(this, i));
        }
        partitions.forEach(ModelPartition::start);
        opening.accept(this);
        // Each client has a rival while the faults last.
        for (int endMs : List.of(CLIENTS_END_MS, ModelWorld.FAULTS_END_MS)) {
            new ModelWriter(this, "", endMs).start();
            new ModelWriter(this, "importer", endMs).start();
        }
        runUntil(() -> false);
        invariants.checkEnd(partitions);
    }

    /** Runs until a condition holds, or the history is over. */
    void runUntil(BooleanSupplier condition) {
        while (world.nowMs() < END_MS && !condition.getAsBoolean()) {
            group.step();
            partitions.forEach(ModelPartition::step);
            world.runFor(1);
        }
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
