// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import com.google.common.base.Throwables;
import io.taffrail.simulation.LoggedBugs;
import io.taffrail.simulation.backups.PointExpiryModel;
import io.taffrail.testsupport.SimulatedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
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
        return of(seed, AgeBug.NONE, Episode.PLAIN);
    }

    static AgeRun of(long seed, AgeBug bug, List<Episode> possible) {
        return of(seed, new AgeCluster(seed, bug, Optional.empty()), bug, possible);
    }

    /** Runs a cluster that takes recovery points. It checks what is deleted, but no resources. */
    static AgeRun withBackups(long seed, List<Episode> possible) {
        Optional<SimulatedStore> store = Optional.of(new SimulatedStore(new Random(seed)));
        return of(seed, new AgeCluster(seed, AgeBug.NONE, store), AgeBug.NONE, possible);
    }

    private static AgeRun of(long seed, AgeCluster cluster, AgeBug bug, List<Episode> possible) {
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
                    .forEach(failure ->
                            findings.violated(
                                    Violation.BROKEN, Throwables.getStackTraceAsString(failure)));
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
        if (cluster.store().isPresent()) {
            outlivePoints(cluster, load);
            return;
        }
        operator.balance();
        cluster.awaitWhole();
        new SpreadChecks(cluster).checkAll();
        new SpreadChecks(cluster).checkBytes();
        load.finishReaders();
        rest(cluster, load);
    }

    private static void outlivePoints(AgeCluster cluster, Workload load) {
        for (int leaps = 0; leaps < 5; leaps++) {
            cluster.runFor(Duration.ofSeconds(3)); // a broker must see a point before it can age
            load.startWrites();
            load.pass(Duration.ofDays(2));
        }
        PointExpiryModel points = cluster.points();
        cluster.expect(
                Violation.POINT_EXPIRY,
                "old points expire",
                () -> points.expired() > 0 && points.overdue().isEmpty());
        checkLogs(cluster, load);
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
