// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimScript;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Part of a run between the start of a cluster and its healing. */
public interface Disturbance {
    /**
     * Runs the cluster with faults. Returns how often each random fault took place.
     *
     * @param enough whether the run has found what it looks for, and may end
     */
    Map<SimFault, Integer> run(SimCluster cluster, BooleanSupplier enough);

    /** Random faults for a time. Equal ones give the same run for a seed. */
    record RandomFaults(Set<SimFault> faults, Duration time) implements Disturbance {
        @Override
        public Map<SimFault, Integer> run(SimCluster cluster, BooleanSupplier enough) {
            return SimNemesis.disturb(cluster, faults, time, enough);
        }
    }

    static Disturbance random(Set<SimFault> faults, Duration time) {
        return new RandomFaults(faults, time);
    }

    static Disturbance scripted(Consumer<SimScript> steps) {
        return (cluster, enough) -> {
            steps.accept(new SimScript(cluster, enough));
            return Map.of();
        };
    }
}
