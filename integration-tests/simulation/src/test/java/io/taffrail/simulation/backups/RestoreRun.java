// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.backups;

import com.google.common.collect.Sets;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupLog;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.RestoreClusterRequest;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.simulation.CommitHistory;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.tiers.SimBucket;
import io.taffrail.simulation.transactions.SimTransactions;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.RecoveryPointVerifier;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * New cluster that restores a point of a {@link BackupRun}, while its brokers are killed and the
 * store fails. An even seed makes it a rehearsal. The former cluster stands still meanwhile.
 */
final class RestoreRun {
    private final BackupRun former;
    private final SimCluster cluster;
    private final SimChance chance;
    private final SimBucket bucket;
    private final boolean takesOver;
    private final BackupIndex index;
    private final List<RecoveryPointVerifier.Part> parts;
    private final Set<LogPlace> checked = new HashSet<>();

    private record LogPlace(int broker, CommitHistory.Name name) {}

    RestoreRun(BackupRun former) {
        this.former = former;
        this.cluster = SimClusterFactory.create(~former.cluster().seed(), SimOptions.USUAL);
        this.chance = new SimChance(cluster.world());
        this.bucket = former.bucket();
        this.takesOver = former.cluster().seed() % 2 == 1;
        this.index =
                former.invariants()
                        .indexes()
                        .get(
                                chance.oneOf(
                                        List.copyOf(
                                                former.cluster()
                                                        .image()
                                                        .tiers()
                                                        .backups()
                                                        .points()
                                                        .keySet())));
        this.parts = RecoveryPointVerifier.Part.of(index.getTopicsList());
        former.attach(cluster);
        cluster.brokers()
                .forEach(broker -> broker.configure(List.of("backup.retention.ms=3600000")));
        cluster.decideWith((state, command, at, timeMs) ->
                former.bug().decide(state, command, at, timeMs, former::excludedId));
        cluster.nodes()
                .forEach(node ->
                        node.clock()
                                .step(
                                        Duration.ofNanos(
                                                former.cluster().world().scheduler().nanoTime())));
        cluster.checkAfterEachStep(this::checkLeaders);
    }

    private void require(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            cluster.world().failed("invariant", new AssertionError(otherwise.get()));
        }
    }

    private boolean hasFailed() {
        return !cluster.anomalies().isEmpty();
    }

    /** Returns the anomalies. */
    List<String> run() {
        int changes = former.invariants().changes();
        cluster.nodes().forEach(SimNode::start);
        cluster.require(
                "every broker is ready",
                () -> cluster.brokers().stream().allMatch(SimBroker::isReady));
        bucket.dropPuts(
                key -> former.bug() == BackupBug.MARKERS_LOST && key.contains("/taken-over/"));
        restore();
        if (!hasFailed()) {
            fill();
        }
        if (!hasFailed()) {
            checkTransactions();
        }
        if (!hasFailed() && takesOver) {
            cluster.settle(
                    "the new cluster takes a point",
                    () -> !cluster.image().tiers().backups().points().isEmpty(),
                    this::hasFailed);
            checkThatTheFormerStops();
        }
        require(
                takesOver || former.invariants().changes() == changes,
                () -> "4: a rehearsal has written to the store");
        if (hasFailed()) {
            cluster.world()
                    .trace()
                    .forEach(line -> former.cluster().world().note("new cluster: " + line));
        }
        return cluster.anomalies();
    }

    private void restore() {
        RestoreClusterRequest request =
                RestoreClusterRequest.newBuilder()
                        .setNumber(index.getName().getNumber())
                        .setTakeOver(takesOver)
                        .build();
        AtomicBoolean intrudes = new AtomicBoolean(true);
        cluster.checkAfterEachStep(() -> {
            BackupMetadata backups = cluster.image().tiers().backups();
            if (backups.origin().isPresent()
                    && cluster.image().topic(TopicEntry.GROUPS).isEmpty()
                    && intrudes.getAndSet(false)) {
                ControllerState state =
                        cluster.controllers().stream()
                                .flatMap(each -> each.state().stream())
                                .filter(each -> each.image().equals(cluster.image()))
                                .findFirst()
                                .orElseThrow();
                MetadataCommand create =
                        new MetadataCommand.CreateTopic(
                                TopicId.parse(cluster.world().newId().toString()),
                                SimCluster.TOPIC,
                                1,
                                1,
                                new TreeMap<>(),
                                List.of());
                require(
                        state.decide(create, state.image().version(), 0).changes().isEmpty(),
                        () -> "B11: a client can create a topic during the restore");
            }
        });
        BackupRun.ask(cluster, stub -> stub.restoreCluster(request), this::hasFailed);
        if (hasFailed()) {
            return;
        }
        require(
                !cluster.image()
                        .topic(BackupRun.EXCLUDED)
                        .orElseThrow()
                        .topic()
                        .topicId()
                        .equals(former.excludedId()),
                () -> "B14: the excluded topic has its former id");
        for (RecoveryPointVerifier.Part part : parts) {
            int formerEpoch = entryOf(former.cluster(), part).orElseThrow().leaderEpoch();
            require(
                    entryOf(cluster, part).orElseThrow().leaderEpoch() > formerEpoch,
                    () ->
                            "B12: %s uses leader epoch %d again"
                                    .formatted(PointInvariants.nameOf(part), formerEpoch));
        }
    }

    private static Optional<PartitionEntry> entryOf(
            SimCluster any, RecoveryPointVerifier.Part part) {
        return any.image()
                .topic(part.topic().getName())
                .flatMap(topic -> topic.partition(part.number()));
    }

    private void fill() {
        bucket.failShare(0.5);
        for (int i = 0; i < 2; i++) {
            cluster.runFor(chance.some(Duration.ofMillis(150)));
            SimBroker victim = chance.oneOf(cluster.brokers());
            victim.cutPower(chance.oneOf(List.of(PowerCut.values())));
            cluster.world().scheduler().after(chance.some(Duration.ofSeconds(2)), victim::start);
        }
        cluster.runFor(Duration.ofSeconds(3));
        bucket.heal();
        cluster.settle(
                "all partitions are filled",
                () -> cluster.image().tiers().backups().unfilled().isEmpty() && cluster.isWhole(),
                this::hasFailed);
    }

    /** Compares each log with the point, when its broker first leads with it. */
    private void checkLeaders() {
        for (RecoveryPointVerifier.Part part : parts) {
            BackupLog stored = part.stored().getLog();
            entryOf(cluster, part)
                    .filter(entry -> stored.getEndOffset() > 0)
                    .ifPresent(entry ->
                            cluster.invariants()
                                    .leadersLog(entry)
                                    .ifPresent(log -> {
                                        require(
                                                log.logEndOffset() >= stored.getEndOffset(),
                                                () ->
                                                        "B13: %s leads with the end %d instead of %d"
                                                                .formatted(
                                                                        log.partition(),
                                                                        log.logEndOffset(),
                                                                        stored.getEndOffset()));
                                        if (!hasFailed()
                                                && checked.add(
                                                        new LogPlace(
                                                                entry.leader().orElseThrow(),
                                                                PointInvariants.nameOf(part)))
                                                && log.logStartOffset() == stored.getStartOffset()
                                                && log.compactedEndOffset() == 0) {
                                            former.invariants()
                                                    .checkEntries(
                                                            part,
                                                            CommitHistory.read(
                                                                    log, 0, stored.getEndOffset()),
                                                            "the restored log");
                                        }
                                    }));
        }
    }

    /** Each transaction has written the same values to both partitions of the ledger. */
    private void checkTransactions() {
        cluster.settle(
                "no transaction is open",
                () ->
                        cluster.brokers().stream()
                                .flatMap(broker ->
                                        broker
                                                .broker()
                                                .orElseThrow()
                                                .replicas()
                                                .openLogs()
                                                .stream())
                                .noneMatch(PartitionLog::hasOpenTransactions),
                this::hasFailed);
        cluster.runFor(Duration.ofSeconds(1));
        Set<String> first = read(0);
        Set<String> second = read(1);
        require(
                first.equals(second),
                () ->
                        "3: half of a transaction was restored: "
                                + Sets.symmetricDifference(first, second));
    }

    private Set<String> read(int partition) {
        Set<String> values = new TreeSet<>();
        SimDoor door = cluster.clients().door();
        long end =
                cluster.invariants()
                        .committedEnd(
                                cluster.image()
                                        .topic(SimTransactions.LEDGER)
                                        .orElseThrow()
                                        .topic()
                                        .topicId(),
                                partition);
        AtomicLong next = new AtomicLong();
        AtomicBoolean busy = new AtomicBoolean();
        cluster.settle(
                "the ledger can be read",
                () -> {
                    if (next.get() < end && !busy.getAndSet(true)) {
                        ReadRequest request =
                                ReadRequest.newBuilder()
                                        .setTopic(SimTransactions.LEDGER)
                                        .setPartition(partition)
                                        .setStart(
                                                StartPosition.newBuilder()
                                                        .setPosition(
                                                                Position.newBuilder()
                                                                        .setOffset(next.get())))
                                        .build();
                        door.<ReadResponse>call(
                                channel -> LogServiceGrpc.newFutureStub(channel).read(request),
                                answer -> {
                                    answer.getRecordsList()
                                            .forEach(record ->
                                                    require(
                                                            values.add(
                                                                    record.getValue()
                                                                            .toStringUtf8()),
                                                            () ->
                                                                    "3: the ledger repeats "
                                                                            + record));
                                    next.set(answer.getNext().getOffset());
                                    busy.set(false);
                                },
                                failure -> busy.set(false));
                    }
                    return next.get() >= end;
                },
                this::hasFailed);
        return values;
    }

    /** Lets the former cluster come back for longer than its retention. */
    private void checkThatTheFormerStops() {
        int points = former.invariants().indexes().size();
        former.cluster().runFor(Duration.ofSeconds(10));
        require(
                former.invariants().indexes().size() <= points + 1,
                () -> "B16: the former cluster still takes points"); // one may have been in
        // progress
        List<String> lacks =
                PointInvariants.lacksOf(
                        new BackupStore(bucket.snapshot(), Integer.MAX_VALUE),
                        BackupTranslator.toModel(index.getName()));
        require(lacks.isEmpty(), () -> "B16: the former cluster has deleted " + lacks);
    }
}
