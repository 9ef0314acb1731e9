// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.model.cluster.PartitionEntry;
import java.util.function.BooleanSupplier;

/**
 * A feature that runs on a simulated cluster beside its producers and readers, with its own clients
 * and checks: a consumer group, a queue, tiered storage or transactions. The cluster calls these
 * methods as a run goes through its phases, and knows nothing else about the feature.
 *
 * <p>A workload is constructed before the cluster has nodes and clients. It must not use them
 * before {@link #attach}.
 */
public interface SimWorkload {
    /** Changes the nodes as the feature needs. They exist now, but none has started. */
    default void attach() {}

    /** Asks for its topics, once all brokers are ready. */
    default void createTopics() {}

    default boolean hasTopics() {
        return true;
    }

    /** Starts its clients, once all topics exist. */
    void start();

    /** Checks its invariants. Called after each step of the virtual time. */
    default void checkStep() {}

    /** Ends its own faults, when the cluster ends all others. */
    default void heal() {}

    /** Lets its clients begin no more work. */
    default void stop() {}

    /**
     * Runs the healed cluster until the work is finished, and checks the result.
     *
     * @param enough whether the run has found what it looks for, and need not wait
     */
    default void settle(BooleanSupplier enough) {}

    /** Returns whether the replicas of a partition may differ because of compaction. */
    default boolean compacts(PartitionEntry entry) {
        return false;
    }
}
