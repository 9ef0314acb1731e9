// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Part of a run between the start of a cluster and its healing. */
interface Disturbance {
    /**
     * Runs the cluster with faults. Returns how often each random fault took place.
     *
     * @param enough whether the run has found what it looks for, and may end
     */
    Map<SimFault, Integer> run(SimCluster cluster, BooleanSupplier enough);

    static Disturbance random(Set<SimFault> faults, Duration time) {
        return (cluster, enough) -> cluster.disturb(faults, time, enough).done();
    }

    static Disturbance scripted(Consumer<SimScript> steps) {
        return (cluster, enough) -> {
            steps.accept(new SimScript(cluster, enough));
            return Map.of();
        };
    }
}
