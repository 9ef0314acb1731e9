// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.simulation.groups.SimGroup;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.simulation.queues.SimQueue;
import io.taffrail.simulation.tiers.SimTiers;
import io.taffrail.simulation.transactions.SimTransactions;
import java.util.ArrayList;
import java.util.List;

/** Creates simulated clusters with the workloads that their options ask for. */
public final class SimClusterFactory {
    private SimClusterFactory() {}

    public static SimCluster create(long seed, SimOptions options) {
        return create(seed, options, PlantedBug.NONE);
    }

    /** Creates a cluster with a planted bug. */
    public static SimCluster create(long seed, SimOptions options, PlantedBug bug) {
        return new SimCluster(seed, options, bug, SimClusterFactory::workloads);
    }

    /**
     * Returns the workloads in the order in which they start. All draw from one random generator,
     * so another order gives each seed another run, in which a planted bug may not show.
     */
    private static List<SimWorkload> workloads(SimCluster cluster) {
        SimOptions options = cluster.options();
        List<SimWorkload> all = new ArrayList<>();
        options.group().ifPresent(bug -> all.add(new SimGroup(cluster, bug)));
        if (options.writers()) {
            all.add(new SimTransactions(cluster));
        }
        options.tier().ifPresent(tier -> all.add(new SimTiers(cluster, tier)));
        options.queue().ifPresent(queue -> all.add(new SimQueue(cluster, queue)));
        return all;
    }
}
