// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.GroupRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The group's partition of {@code __groups}, and its present and former coordinators. */
final class ModelGroup {
    private static final int ANSWERING = 3; // the newest coordinators

    private final ModelCluster cluster;
    private final ModelWorld world;
    private final List<ModelCoordinator> coordinators = new ArrayList<>();
    private int committedEnd;
    private long unreachableUntilMs;

    /**
     * Batch in the coordinator's log.
     *
     * @param cause event that was decided; only the invariants read it
     * @param committed transaction that the batch commits; only the invariants read it
     */
    record Batch(
            List<GroupRecord> records, CoordinatorEvent cause, Optional<Transaction> committed) {}

    ModelGroup(ModelCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world();
    }

    void start() {
        elect(List.of());
    }

    /** Passes a request to the coordinator, to a former one, or to none. */
    void at(Consumer<ModelCoordinator> request) {
        if (world.nowMs() >= unreachableUntilMs) {
            int count = coordinators.size();
            request.accept(
                    world.fault(4)
                            ? world.oneOf(
                                    coordinators.subList(Math.max(0, count - ANSWERING), count))
                            : present());
        }
    }

    private ModelCoordinator present() {
        return coordinators.get(coordinators.size() - 1);
    }

    void step() {
        if (world.fault(0.02)) {
            unreachableUntilMs = world.nowMs() + world.between(20, 200);
        }
        List<Batch> log = present().log();
        if (world.fault(log.size() > committedEnd ? 0.4 : 0.2)) {
            elect(log.subList(0, world.between(committedEnd, log.size())));
        } else if (log.size() > committedEnd && world.chance(0.3)) {
            for (int end = world.between(committedEnd + 1, log.size()); committedEnd < end; ) {
                cluster.invariants().committed(log.get(committedEnd++));
                present().committed(committedEnd);
            }
        }
        present().step();
    }

    private void elect(List<Batch> log) {
        world.note(
                "coordinator "
                        + (coordinators.size() + 1)
                        + " begins with "
                        + log.size()
                        + " batches");
        coordinators.add(new ModelCoordinator(cluster, coordinators.size() + 1, log));
        present().committed(committedEnd);
        present().start();
    }
}
