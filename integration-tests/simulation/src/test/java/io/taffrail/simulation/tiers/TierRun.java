// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import com.google.common.base.Throwables;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.simulation.LoggedBugs;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimRun;
import io.taffrail.simulation.faults.Disturbance;
import io.taffrail.simulation.faults.SimFault;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Result of one simulated run with tiered topics.
 *
 * @param effects how often each part of tiered storage was reached
 */
record TierRun(SimRun run, Map<TierEffect, Integer> effects) {

    /** Longest time for which a fault can have effects after it began. */
    private static final Duration AFTERMATH = Duration.ofSeconds(12);

    /** Runs a cluster that has the faults of {@code half} twice. */
    static TierRun of(long seed, SimOptions options, Disturbance half) {
        SimCluster cluster = SimClusterFactory.create(seed, options);
        List<String> wrong = new ArrayList<>();
        List<Map<SimFault, Integer>> halves = new ArrayList<>();
        try (LoggedBugs bugs = new LoggedBugs()) {
            try {
                run(cluster, half, halves, wrong);
            } catch (IOException | RuntimeException e) {
                wrong.add("the run itself failed: " + Throwables.getStackTraceAsString(e));
            }
            wrong.addAll(cluster.anomalies());
            wrong.addAll(bugs.bugs());
        }
        Map<SimFault, Integer> done = new EnumMap<>(SimFault.class);
        halves.forEach(
                each -> each.forEach((fault, times) -> done.merge(fault, times, Integer::sum)));
        return new TierRun(
                new SimRun(
                        seed,
                        done,
                        cluster.world().network().lateArrivals(),
                        cluster.clients().history().acknowledgedCount(),
                        wrong,
                        cluster.world().trace()),
                SimTiers.of(cluster).effects());
    }

    private static void run(
            SimCluster cluster,
            Disturbance half,
            List<Map<SimFault, Integer>> halves,
            List<String> wrong)
            throws IOException {
        BooleanSupplier hasFailed = () -> !cluster.anomalies().isEmpty();
        cluster.start();
        halves.add(half.run(cluster, hasFailed));
        ControllerState old = cluster.controllers().get(0).state().orElseThrow();
        if (!hasFailed.getAsBoolean()) {
            halves.add(half.run(cluster, hasFailed));
        }
        long quietNanos = cluster.world().scheduler().nanoTime() + AFTERMATH.toNanos();
        if (hasFailed.getAsBoolean()) {
            return;
        }
        cluster.healAndSettle(hasFailed);
        cluster.runUntil(
                hasFailed, Duration.ofNanos(quietNanos - cluster.world().scheduler().nanoTime()));
        if (!hasFailed.getAsBoolean() && !cluster.options().isLossy()) {
            wrong.addAll(cluster.clients().history().lost());
        }
        if (!hasFailed.getAsBoolean()) {
            new TierEnding(cluster, hasFailed).run(old);
        }
    }
}
