// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.backups;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.ListenableFuture;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.controller.decide.BackupRequest;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.simulation.LoggedBugs;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimRun;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.faults.SimNemesis;
import io.taffrail.simulation.network.SimNetwork;
import io.taffrail.simulation.tiers.SimBucket;
import io.taffrail.simulation.tiers.TierHarm;
import io.taffrail.simulation.tiers.TierOptions;
import io.taffrail.simulation.transactions.SimTransactions;
import io.taffrail.testsupport.SimulatedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * One simulated cluster that takes recovery points while it has faults. It has plain, compacted and
 * tiered topics, transactions, and a topic without a backup. Then a {@link RestoreRun} follows.
 */
public final class BackupRun {
    static final String EXCLUDED = "scratch";
    static final Duration RETENTION = Duration.ofSeconds(6);
    static final List<String> SETTINGS =
            List.of(
                    "tier.store=/store",
                    "backup.interval.ms=" + PointExpiryModel.INTERVAL.toMillis(),
                    "backup.retention.ms=" + RETENTION.toMillis(),
                    "retention.interval.ms=500",
                    "tier.sweep.interval.ms=2000",
                    "compaction.interval.ms=1000");

    private static final Duration FAULTS = Duration.ofSeconds(20);
    private static final Duration ABSENCE = Duration.ofSeconds(8);
    private static final Duration AGAIN = Duration.ofMillis(300);

    /** What a run is aimed at. */
    enum Scenario {
        /** Faults of nodes, networks and the store. */
        FAULTS,

        /** Slow networks and slow copies. */
        DELAYS,

        /** Leaders that are deposed between the steps of an attempt. */
        DEPOSALS,

        /** Unclean elections. */
        LOSSES
    }

    private final SimCluster cluster;
    private final Scenario scenario;
    private final BackupBug bug;
    private final SimulatedStore store;
    private final PointInvariants invariants;
    private final SimBucket bucket;
    private final SimChance chance;
    private final List<String> wrong = new ArrayList<>();
    private boolean harms;
    private boolean deposes; // in the next attempt

    BackupRun(long seed, Scenario scenario, BackupBug bug) {
        this.cluster = SimClusterFactory.create(seed, SimOptions.USUAL.withWriters());
        this.scenario = scenario;
        this.bug = bug;
        this.store = new SimulatedStore(new Random(seed));
        this.invariants = new PointInvariants(cluster, store);
        this.bucket = new SimBucket(store, invariants);
        this.chance = new SimChance(cluster.world());
        attach(cluster);
        if (scenario == Scenario.DEPOSALS) {
            cluster.brokers().forEach(broker -> broker.configure(List.of("replica.lag.ms=500")));
        }
        cluster.decideWith((state, command, at, timeMs) -> {
            if (deposes
                    && BackupBug.requestIn(command).orElse(null) instanceof BackupRequest.Begin) {
                depose();
            }
            return bug.decide(state, withLateCommits(command, at), at, timeMs, this::excludedId);
        });
        cluster.checkAfterEachStep(invariants::checkStep);
    }

    /** Gives the brokers of a cluster the store and the settings. */
    void attach(SimCluster any) {
        any.brokers()
                .forEach(broker -> {
                    broker.configure(SETTINGS);
                    broker.backUpTo(bucket, bug.plan());
                });
    }

    /**
     * Lets a commit of the first point arrive again, long after it, in the place of some expiries.
     */
    private MetadataCommand withLateCommits(MetadataCommand command, MetadataVersion at) {
        return at.index() % 5 == 0
                        && BackupBug.requestIn(command).orElse(null) instanceof BackupRequest.Expire
                ? BackupBug.commandOf(
                        new BackupRequest.Commit(
                                BackupTranslator.toModel(
                                        invariants
                                                .indexes()
                                                .get(invariants.indexes().firstKey())
                                                .getName())))
                : command;
    }

    SimCluster cluster() {
        return cluster;
    }

    BackupBug bug() {
        return bug;
    }

    SimBucket bucket() {
        return bucket;
    }

    PointInvariants invariants() {
        return invariants;
    }

    TopicId excludedId() {
        return cluster.image().topic(EXCLUDED).orElseThrow().topic().topicId();
    }

    private boolean hasFailed() {
        return !cluster.anomalies().isEmpty();
    }

    SimRun run() {
        Map<SimFault, Integer> done = new EnumMap<>(SimFault.class);
        try (LoggedBugs bugs = new LoggedBugs()) {
            try {
                start();
                if (scenario == Scenario.LOSSES) {
                    replaceCopiedRecords();
                }
                done.putAll(disturb());
                if (!hasFailed() && scenario != Scenario.LOSSES) {
                    wrong.addAll(new RestoreRun(this).run());
                }
                if (!hasFailed() && wrong.isEmpty() && cluster.seed() % 2 == 0) {
                    requireNoGarbage();
                }
            } catch (RuntimeException e) {
                wrong.add("the run itself failed: " + Throwables.getStackTraceAsString(e));
            }
            wrong.addAll(cluster.anomalies());
            wrong.addAll(bugs.bugs());
        }
        return new SimRun(
                cluster.seed(),
                done,
                0,
                cluster.clients().history().acknowledgedCount(),
                wrong,
                cluster.world().trace());
    }

    private void start() {
        cluster.start();
        ask(
                cluster,
                stub ->
                        stub.createTopic(
                                CreateTopicRequest.newBuilder()
                                        .setTopic(EXCLUDED)
                                        .setPartitionCount(1)
                                        .setReplicationFactor(1)
                                        .putConfigs("backup.enable", "false")
                                        .build()),
                () -> cluster.image().topic(EXCLUDED).isPresent());
        configure(SimTransactions.LEDGER, TierOptions.PLAIN.configs());
        if (scenario == Scenario.LOSSES) {
            configure(
                    SimCluster.TOPIC,
                    Map.of("unclean.leader.election.enable", "true", "min.insync.replicas", "1"));
            cluster.clients().history().allowLoss();
            cluster.clients().stopReading();
        } else if (scenario == Scenario.DEPOSALS) {
            avoidTheRunner();
        } else if (cluster.seed() % 3 == 0) {
            configure(SimCluster.TOPIC, TierOptions.PLAIN.configs());
        }
    }

    /**
     * Takes the replicas of the clients' topic from broker 0, which would tell a leader that it is
     * deposed.
     */
    private void avoidTheRunner() {
        configure(SimCluster.TOPIC, Map.of("min.insync.replicas", "1"));
        ReassignPartitionsRequest.Builder request = ReassignPartitionsRequest.newBuilder();
        for (int number = 0; number < cluster.options().partitions(); number++) {
            request.addReassignmentsBuilder()
                    .setPartition(
                            PartitionRef.newBuilder()
                                    .setTopic(SimCluster.TOPIC)
                                    .setPartition(number))
                    .setTarget(ReplicaAssignment.newBuilder().addBrokerIds(1).addBrokerIds(2));
        }
        ask(cluster, stub -> stub.reassignPartitions(request.build()), () -> false);
    }

    private void configure(String topic, Map<String, String> configs) {
        ask(
                cluster,
                stub ->
                        stub.alterTopicConfig(
                                AlterTopicConfigRequest.newBuilder()
                                        .setTopic(topic)
                                        .putAllConfigs(configs)
                                        .build()),
                () -> false);
    }

    /** Repeats a request until it is answered, or {@code isDone} holds. */
    public static <R> void ask(
            SimCluster cluster,
            Function<AdminServiceGrpc.AdminServiceFutureStub, ListenableFuture<R>> call,
            BooleanSupplier isDone) {
        AtomicBoolean answered = new AtomicBoolean();
        for (int attempt = 0;
                attempt < 50 && !answered.get() && !isDone.getAsBoolean();
                attempt++) {
            AtomicBoolean failed = new AtomicBoolean();
            cluster.admin()
                    .ask(
                            "a change",
                            call,
                            answer -> answered.set(true),
                            failure -> failed.set(true));
            cluster.require("the change ends", () -> answered.get() || failed.get());
            cluster.runFor(failed.get() ? AGAIN : Duration.ZERO);
        }
        cluster.require("the change is made", () -> answered.get() || isDone.getAsBoolean());
    }

    private Map<SimFault, Integer> disturb() {
        harms = true;
        harmLater();
        Set<SimFault> faults =
                switch (scenario) {
                    case FAULTS ->
                            EnumSet.of(
                                    SimFault.KILL,
                                    SimFault.POWER_CUT,
                                    SimFault.PAUSE,
                                    SimFault.ISOLATION,
                                    SimFault.PAIR_CUT,
                                    SimFault.DELAY,
                                    SimFault.ELECTION,
                                    SimFault.ORDERLY_STOP,
                                    SimFault.RECORDS_DELETED);
                    case DELAYS -> EnumSet.of(SimFault.DELAY, SimFault.JITTER);
                    case DEPOSALS -> EnumSet.of(SimFault.RECORDS_DELETED);
                    case LOSSES -> EnumSet.of(SimFault.JITTER);
                };
        Map<SimFault, Integer> done = SimNemesis.disturb(cluster, faults, FAULTS, this::hasFailed);
        harms = false;
        cluster.world().network().mendAll();
        long points = invariants.indexes().size();
        cluster.settle(
                "a point follows the faults",
                () -> invariants.indexes().size() > points + 1,
                this::hasFailed);
        if (bug == BackupBug.NONE && hasFailed()) {
            noteHealth();
        }
        bucket.heal();
        return done;
    }

    private void noteHealth() {
        DescribeClusterRequest request =
                DescribeClusterRequest.newBuilder().setIncludeVerdict(true).build();
        cluster.admin()
                .<DescribeClusterResponse>ask(
                        "the health",
                        stub -> stub.describeCluster(request),
                        answer -> cluster.world().note(answer.getVerdict().toString()));
        cluster.runFor(Duration.ofSeconds(5));
    }

    private void harmLater() {
        cluster.world()
                .scheduler()
                .after(
                        Duration.ofSeconds(2).plus(chance.some(Duration.ofSeconds(4))),
                        () -> {
                            bucket.heal();
                            if (harms) {
                                harm();
                                harmLater();
                            }
                        });
    }

    private void harm() {
        switch (scenario) {
            case FAULTS ->
                    chance.<Runnable>oneOf(
                                    List.of(
                                            () -> bucket.down(true),
                                            () -> bucket.failShare(0.2),
                                            () -> bucket.damageShare(0.2),
                                            () -> {}))
                            .run();
            case DELAYS -> chance.oneOf(cluster.brokers()).hangUploads(Duration.ofSeconds(4));
            case LOSSES -> loseRecords();
            case DEPOSALS -> deposes = true;
        }
    }

    /**
     * Lets a replica miss a point and then lead. The store is down until its log has other records
     * at all offsets that the point has copied, which random faults rarely arrange.
     */
    private void replaceCopiedRecords() {
        cluster.require("all replicas are in sync", cluster::isWhole);
        cluster.runFor(Duration.ofSeconds(1));
        SimBroker stale = chance.oneOf(cluster.brokers());
        List<SimBroker> others = cluster.brokers().stream().filter(any -> any != stale).toList();
        stale.kill();
        cluster.runFor(ABSENCE);
        bucket.down(true);
        others.forEach(SimBroker::kill);
        stale.start();
        cluster.runFor(ABSENCE);
        others.forEach(SimBroker::start);
        cluster.runFor(ABSENCE.multipliedBy(2));
        bucket.heal();
        cluster.runFor(ABSENCE);
    }

    /** Lets a replica fall behind a point, and then lead. */
    private void loseRecords() {
        if (cluster.isWhole()) {
            new TierHarm(cluster, chance).leaveStaleReplica(() -> {});
        }
    }

    /**
     * Delays a broker's answer to Prepare, while its partitions get another leader and it does not
     * learn that.
     */
    private void depose() {
        deposes = false;
        int deposed =
                cluster.image().topic(SimCluster.TOPIC).orElseThrow().partitions().stream()
                        .mapToInt(entry -> entry.leader().orElse(0))
                        .max()
                        .orElseThrow();
        if (deposed == 0) {
            return;
        }
        int successor = 3 - deposed;
        SimNetwork network = cluster.world().network();
        network.cut(deposed, 0);
        network.cut(successor, deposed);
        cluster.world()
                .scheduler()
                .after(
                        Duration.ofMillis(100),
                        () -> {
                            cluster.controllers()
                                    .forEach(controller -> {
                                        network.cut(controller.id(), deposed);
                                        network.cut(deposed, controller.id());
                                    });
                            replace(deposed, successor);
                        });
        cluster.world().scheduler().after(Duration.ofMillis(1_500), () -> network.mend(deposed, 0));
        cluster.world().scheduler().after(Duration.ofMillis(1_700), network::mendAll);
    }

    private void replace(int leader, int successor) {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder()
                        .setElectionType(ElectionType.ELECTION_TYPE_CLEAN)
                        .setLeaderId(successor);
        cluster.image().topic(SimCluster.TOPIC).orElseThrow().partitions().stream()
                .filter(entry -> entry.leader().equals(OptionalInt.of(leader)))
                .forEach(entry ->
                        request.addPartitions(
                                PartitionRef.newBuilder()
                                        .setTopic(SimCluster.TOPIC)
                                        .setPartition(entry.partition())));
        if (request.getPartitionsCount() > 0) {
            cluster.admin()
                    .ask(
                            "broker " + successor + " leads",
                            stub -> stub.electLeaders(request.build()),
                            answer -> {});
        }
    }

    private void requireNoGarbage() {
        cluster.healAndSettle(this::hasFailed);
        List<String> keys = store.keys();
        if (!cluster.runUntil(
                () -> hasFailed() || invariants.garbageAmong(keys).isEmpty(),
                Duration.ofMinutes(1))) {
            wrong.add("4: no point needs " + invariants.garbageAmong(keys));
        }
    }
}
