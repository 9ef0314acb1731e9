// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.ManagedChannel;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceFutureStub;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.LogServiceGrpc.LogServiceFutureStub;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.QueueServiceGrpc.QueueServiceFutureStub;
import io.taffrail.broker.backups.take.BackupPlan;
import io.taffrail.broker.backups.take.RecoveryPointRetention;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimFleet;
import io.taffrail.simulation.SimWorld;
import io.taffrail.simulation.backups.PointExpiryModel;
import io.taffrail.testsupport.SimulatedStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Cluster with small disks, as the steps of a run see it. Methods that wait run the simulation
 * meanwhile.
 */
final class AgeCluster {
    static final long RESERVE_BYTES = 64 << 10;
    static final long JOURNAL_BYTES = 64 << 10;
    static final long DISK_BYTES = 4 << 20;
    static final Duration UPKEEP_INTERVAL = Duration.ofMillis(200);

    private static final Duration POINT_INTERVAL = Duration.ofHours(1);
    private static final Duration POINT_RETENTION = Duration.ofDays(7); // the default
    private static final Duration STEP = Duration.ofMillis(50);
    private static final Duration DEADLINE = Duration.ofSeconds(3);
    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final List<String> SETTINGS =
            List.of(
                    "rack=",
                    "disk.reserve.bytes=" + RESERVE_BYTES,
                    "journal.bytes=" + JOURNAL_BYTES,
                    "retention.interval.ms=" + UPKEEP_INTERVAL.toMillis(),
                    "compaction.interval.ms=" + UPKEEP_INTERVAL.toMillis(),
                    "scrub.interval.ms=1000");

    private final SimWorld world;
    private final AgeBug bug;
    private final SimFleet fleet;
    private final Findings findings;
    private final DiskWatch disks;
    private final Set<Integer> started = new HashSet<>();
    private final Map<Integer, Long> restartsMs = new HashMap<>();
    private final Map<Integer, ManagedChannel> channels = new HashMap<>();
    private final Optional<SimulatedStore> store;
    private final PointExpiryModel points;

    /**
     * @param store place of the backups, or empty for a cluster without them
     */
    AgeCluster(long seed, AgeBug bug, Optional<SimulatedStore> store) {
        this.store = store;
        this.world = new SimWorld(seed);
        this.bug = bug;
        this.fleet = new SimFleet(world, bug.ofReplicas(), bug.decisions());
        this.findings = new Findings(world);
        this.disks = new DiskWatch(findings);
        this.points =
                new PointExpiryModel(
                        this::image,
                        this::nowMs,
                        POINT_RETENTION,
                        RecoveryPointRetention.Thinning.HOURLY,
                        POINT_INTERVAL.multipliedBy(4));
    }

    Optional<SimulatedStore> store() {
        return store;
    }

    PointExpiryModel points() {
        return points;
    }

    SimWorld world() {
        return world;
    }

    Findings findings() {
        return findings;
    }

    DiskWatch disks() {
        return disks;
    }

    Random random() {
        return world.random();
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random().nextInt(choices.size()));
    }

    void note(String what) {
        world.note(what);
    }

    // Brokers

    void start(int brokers) {
        bug.plantIn(world.network());
        fleet.controller().start();
        for (int i = 0; i < brokers; i++) {
            addBroker();
        }
    }

    SimBroker addBroker() {
        SimBroker broker = fleet.addBroker();
        broker.configure(SETTINGS);
        if (store.isPresent()) {
            broker.configure(
                    List.of(
                            "tier.store=/store",
                            "backup.interval.ms=" + POINT_INTERVAL.toMillis()));
            broker.backUpTo(store.get(), new BackupPlan());
        }
        bug.plantIn(broker);
        broker.viewDiskThrough(disk -> bug.onDisk(disks.watched(broker, disk)));
        start(broker);
        return broker;
    }

    void start(SimBroker broker) {
        startTogether(List.of(broker));
    }

    void startTogether(List<SimBroker> brokers) {
        for (SimBroker broker : brokers) {
            broker.disk().setCapacityBytes(DISK_BYTES);
            broker.start();
        }
        for (SimBroker broker : brokers) {
            await(broker + " is ready", broker::isReady);
            if (!started.add(broker.id()) || !restartsMs.isEmpty()) { // a new one inherits it
                restartsMs.put(broker.id(), nowMs());
            }
        }
    }

    /** Lets time pass while the controller is down. For each broker, that is like a downtime. */
    void withoutController(Duration time, Consumer<Duration> leap) {
        Duration toNotice = Duration.ofSeconds(10);
        fleet.controller().kill();
        world.scheduler().runFor(toNotice);
        leap.accept(time);
        world.scheduler().runFor(toNotice);
        fleet.controller().start();
        world.scheduler().runFor(toNotice.multipliedBy(2));
        running().forEach(broker -> restartsMs.put(broker.id(), nowMs()));
    }

    /** Returns whether a broker may still leave a downtime out of the age of records (P16). */
    boolean hasRecentDowntime(SimBroker broker) {
        Long restartMs = restartsMs.get(broker.id());
        return restartMs != null && nowMs() - restartMs <= AgeTopic.RETENTION.toMillis();
    }

    SimBroker broker(int id) {
        return fleet.brokers().get(id);
    }

    List<SimBroker> running() {
        return fleet.brokers().stream().filter(SimBroker::isUp).toList();
    }

    SimBroker anyBroker() {
        return oneOf(running());
    }

    // Metadata

    MetadataImage image() {
        return fleet.image();
    }

    List<PartitionEntry> entries() {
        List<PartitionEntry> all = new ArrayList<>();
        image().forEachPartition(all::add);
        return all;
    }

    List<PartitionEntry> entriesOf(String topic) {
        return image().topic(topic).orElseThrow().partitions();
    }

    List<PartitionEntry> entriesOn(SimBroker broker) {
        return entries().stream()
                .filter(entry -> entry.replicaOn(broker.id()).isPresent())
                .toList();
    }

    PartitionEntry entry(ModelLog log) {
        return entriesOf(log.topic().toString()).get(log.partition());
    }

    SimBroker leader(ModelLog log) {
        return broker(entry(log).leader().orElseThrow());
    }

    PartitionLog leadersLog(ModelLog log) {
        return leader(log).log(entry(log)).orElseThrow();
    }

    List<SimBroker> holders(ModelLog log) {
        return entry(log).replicas().stream().map(replica -> broker(replica.brokerId())).toList();
    }

    /** Returns the running brokers that have no replica of a partition. */
    List<SimBroker> without(ModelLog log) {
        return running().stream().filter(broker -> !holders(log).contains(broker)).toList();
    }

    // Time

    long nowMs() {
        return fleet.controller().clock().wallMs();
    }

    void leap(Duration time) {
        fleet.leap(time);
        note("it is " + Instant.ofEpochMilli(nowMs()));
    }

    void runFor(Duration time) {
        runUntil(() -> false, time);
    }

    /** Runs long enough for a segment to be closed, compacted, and reported to the leader. */
    void runUpkeep() {
        runFor(UPKEEP_INTERVAL.multipliedBy(4));
    }

    boolean runUntil(BooleanSupplier condition, Duration atMost) {
        long endNanos = world.scheduler().nanoTime() + atMost.toNanos();
        while (!condition.getAsBoolean()) {
            if (world.scheduler().nanoTime() >= endNanos) {
                return false;
            }
            world.scheduler().runFor(STEP);
            fleet.checkInvariants();
            points.look().forEach(wrong -> findings.violated(Violation.POINT_EXPIRY, wrong));
        }
        return true;
    }

    /** Runs until a condition holds. If it never does, notes a violation and returns false. */
    boolean expect(Violation kind, String what, BooleanSupplier condition) {
        boolean holds = runUntil(condition, PATIENCE);
        if (!holds) {
            entries().stream()
                    .filter(entry -> !isWhole(entry))
                    .forEach(entry -> note(entry.toString()));
            findings.violated(kind, "not within " + PATIENCE + ": " + what);
        }
        return holds;
    }

    /** Runs until a condition holds, without which the run cannot continue. */
    void await(String what, BooleanSupplier condition) {
        if (!expect(Violation.BROKEN, what, condition)) {
            throw new IllegalStateException("stuck: " + what);
        }
    }

    void awaitWhole() {
        expect(
                Violation.MOVE,
                "every move ends",
                () -> entries().stream().noneMatch(PartitionEntry::moving));
        await("all replicas are in sync", () -> entries().stream().allMatch(this::isWhole));
    }

    private boolean isWhole(PartitionEntry entry) {
        return entry.leader().isPresent()
                && !entry.moving()
                && entry.isr().size() == entry.replicas().size()
                && entry.isr().stream().allMatch(id -> broker(id).log(entry).isPresent());
    }

    // Calls

    LogServiceFutureStub logService(SimBroker broker) {
        return LogServiceGrpc.newFutureStub(channel(broker))
                .withDeadline(fleet.channels().deadlineAfter(DEADLINE));
    }

    AdminServiceFutureStub adminService() {
        return AdminServiceGrpc.newFutureStub(channel(anyBroker()))
                .withDeadline(fleet.channels().deadlineAfter(DEADLINE));
    }

    QueueServiceFutureStub queueService() {
        return QueueServiceGrpc.newFutureStub(channel(anyBroker()))
                .withDeadline(fleet.channels().deadlineAfter(DEADLINE));
    }

    private ManagedChannel channel(SimBroker broker) {
        return channels.computeIfAbsent(
                broker.id(), id -> fleet.channels().open(broker.host().address()));
    }

    /** Runs until a call has ended. Returns empty if it has failed. */
    <R> Optional<R> answerTo(ListenableFuture<R> call) {
        world.scheduler().runUntil(call::isDone, PATIENCE);
        try {
            return Optional.of(Futures.getDone(call));
        } catch (ExecutionException e) {
            note("a call failed: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Repeats a call until it is answered. Returns empty if it keeps failing. */
    <R> Optional<R> retried(Supplier<ListenableFuture<R>> call) {
        Optional<R> answer = answerTo(call.get());
        for (int i = 0; i < 20 && answer.isEmpty(); i++) {
            runFor(Duration.ofMillis(300));
            answer = answerTo(call.get());
        }
        return answer;
    }
}
