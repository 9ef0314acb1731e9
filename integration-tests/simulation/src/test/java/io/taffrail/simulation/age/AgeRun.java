// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import com.google.common.base.Throwables;
import io.taffrail.simulation.LoggedBugs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Result of the life of one cluster: episodes in a random order, ordinary days between them, and a
 * long rest.
 */
record AgeRun(
        long seed,
        Map<Violation, String> violations,
        Set<Situation> situations,
        Duration age,
        List<String> trace) {
    private static final int EPISODES = 10;

    static AgeRun of(long seed) {
        return of(seed, AgeBug.NONE, List.of(Episode.values()));
    }

    static AgeRun of(long seed, AgeBug bug, List<Episode> possible) {
        AgeCluster cluster = new AgeCluster(seed, bug);
        Findings findings = cluster.findings();
        long birthMs = cluster.nowMs();
        List<Episode> episodes = new ArrayList<>(possible);
        Collections.shuffle(episodes, cluster.random());
        try (LoggedBugs logged = new LoggedBugs()) {
            try {
                live(cluster, bug, episodes.stream().limit(EPISODES).toList());
            } catch (RuntimeException e) {
                cluster.world().failed("the run", e);
            }
            cluster.world()
                    .failures()
                    .forEach(
                            failure ->
                                    findings.violated(
                                            Violation.BROKEN,
                                            Throwables.getStackTraceAsString(failure)));
            logged.bugs().forEach(line -> findings.violated(Violation.BROKEN, line));
        }
        cluster.note("after " + cluster.world().scheduler().events() + " events");
        return new AgeRun(
                seed,
                findings.violations(),
                findings.situations(),
                Duration.ofMillis(cluster.nowMs() - birthMs),
                cluster.world().trace());
    }

    private static void live(AgeCluster cluster, AgeBug bug, List<Episode> episodes) {
        Operator operator = new Operator(cluster);
        Workload load = new Workload(cluster);
        cluster.start(BrokerEpisodes.FEWEST);
        for (AgeTopic topic : AgeTopic.values()) {
            operator.create(
                    topic.toString(), topic.partitions(), topic.replicas(), bug.configsOf(topic));
        }
        new SpreadChecks(cluster).checkAll();
        load.fill();
        load.busyDays(4);
        for (Episode episode : episodes) {
            load.busyDays(1 + cluster.random().nextInt(2));
            cluster.awaitWhole();
            cluster.note("episode " + episode);
            episode.happen(cluster, load, operator);
            checkLogs(cluster, load);
        }
        operator.balance();
        cluster.awaitWhole();
        new SpreadChecks(cluster).checkAll();
        new SpreadChecks(cluster).checkBytes();
        load.finishReaders();
        rest(cluster, load);
    }

    /**
     * Lets everything expire. That takes several leaps, because each deadline starts when the step
     * before it is done.
     */
    private static void rest(AgeCluster cluster, Workload load) {
        cluster.note("the cluster rests");
        for (int leaps = 0; leaps < 6; leaps++) {
            load.pass(Duration.ofDays(8));
            cluster.runUpkeep();
            load.tables().forEach(log -> new LogChecks(cluster, log).noteProgress());
        }
        ResourceChecks resources = new ResourceChecks(cluster, load);
        resources.checkIdleMonth();
        cluster.running().forEach(resources::check);
        checkLogs(cluster, load);
        load.finishReaders();
    }

    private static void checkLogs(AgeCluster cluster, Workload load) {
        load.awaitWrites();
        cluster.awaitWhole();
        load.logs().forEach(log -> new LogChecks(cluster, log).checkReplicas());
        load.logs().forEach(log -> new LogChecks(cluster, log).checkExpiry());
        load.tables().forEach(log -> new LogChecks(cluster, log).checkLastRecord());
    }

    String summary() {
        return "seed " + seed + ": " + violations;
    }
}
