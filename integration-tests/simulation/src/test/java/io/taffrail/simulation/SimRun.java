// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.broker.coordinator.decide.GroupBug;
import io.taffrail.simulation.faults.Disturbance;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.planted.PlantedBug;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Result of one simulated run: a cluster starts, has faults, recovers, and is checked.
 *
 * @param done how often each fault took place
 * @param lateArrivals how often a packet arrived over a connection that its sender had closed
 * @param acknowledged number of acknowledged records
 * @param wrong anomalies; empty if the run passed
 * @param trace events of the run, a line for each
 */
public record SimRun(
        long seed,
        Map<SimFault, Integer> done,
        int lateArrivals,
        int acknowledged,
        List<String> wrong,
        List<String> trace) {
    private static final int LAST_LINES = 400;

    public static SimRun of(
            long seed, SimOptions options, PlantedBug bug, Set<SimFault> faults, Duration time) {
        return of(SimClusterFactory.create(seed, options, bug), Disturbance.random(faults, time));
    }

    public static SimRun of(SimCluster cluster, Disturbance disturbance) {
        List<String> wrong = new ArrayList<>();
        Map<SimFault, Integer> done = Map.of();
        try (LoggedBugs bugs = new LoggedBugs()) {
            boolean settled = false;
            try {
                cluster.start();
                done = disturbance.run(cluster, () -> isConvicted(cluster));
                if (!isConvicted(cluster)) {
                    settled = true;
                    cluster.healAndSettle(() -> isConvicted(cluster));
                }
            } catch (RuntimeException e) {
                StringWriter where = new StringWriter();
                e.printStackTrace(new PrintWriter(where));
                wrong.add("the run itself failed: " + where);
            }
            wrong.addAll(cluster.anomalies());
            if (settled && !isConvicted(cluster)) {
                wrong.addAll(cluster.clients().history().lost());
            }
            wrong.addAll(bugs.bugs());
        }
        cluster.world().note("after " + cluster.world().scheduler().events() + " events");
        return new SimRun(
                cluster.seed(),
                done,
                cluster.world().network().lateArrivals(),
                cluster.clients().history().acknowledgedCount(),
                wrong,
                cluster.world().trace());
    }

    /** Returns whether a planted bug has been found, so that the run can end early. */
    private static boolean isConvicted(SimCluster cluster) {
        GroupBug ofGroup = cluster.options().group().orElse(GroupBug.NONE);
        return (cluster.bug() != PlantedBug.NONE || ofGroup != GroupBug.NONE)
                && cluster.bug().isConvictedBy(cluster.anomalies());
    }

    public boolean isRight() {
        return wrong.isEmpty();
    }

    /** Returns whether an anomaly contains this text. */
    public boolean found(String finding) {
        return wrong.stream().anyMatch(each -> each.contains(finding));
    }

    /** Returns the end of the trace with the anomalies. The seed repeats the run exactly. */
    public String report() {
        List<String> told = trace.stream().filter(line -> !isOfClients(line)).toList();
        List<String> last = told.subList(Math.max(0, told.size() - LAST_LINES), told.size());
        return "seed %d, faults %s%n%s%n%s"
                .formatted(seed, done, String.join("\n", last), String.join("\n", wrong));
    }

    /** Returns whether a line is about a client's request. These lines are too many to be shown. */
    private static boolean isOfClients(String line) {
        return line.contains(" ack ")
                || line.contains(" read to ")
                || line.contains(" committed: ");
    }
}
