// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import java.time.Duration;
import java.util.List;

/** Episodes in which one replica moves slowly. */
record MoveEpisodes(AgeCluster cluster, Workload load, Operator operator) {
    private static final int MOVE_SECONDS = 2;
    private static final int RESTLESS_STEPS = 16;

    /**
     * Lets a new replica and readers take the first records of a log while a pass over it is in
     * progress.
     */
    void moveDuringCompaction() {
        ModelLog log = load.anyOf(AgeTopic.LONE);
        DiskWatch disks = cluster.disks();
        load.write(log, 3);
        for (int passes = cluster.random().nextInt(3); passes > 0; passes--) {
            load.pass(AgeTopic.SEGMENT_AGE);
        }
        load.leap(AgeTopic.SEGMENT_AGE);
        disks.interruptCompaction(
                cluster.leadersLog(log),
                () -> {
                    load.startReaders();
                    awaitHalfCopy(log, startMove(log));
                    cluster.findings()
                            .reachedIf(
                                    cluster.entry(log).moving(), Situation.MOVE_DURING_COMPACTION);
                });
        cluster.world()
                .scheduler()
                .runUntil(() -> !disks.awaitsCompaction(), Duration.ofSeconds(1));
        disks.cancelInterruptions();
        cluster.runUpkeep();
        load.continueReaders();
    }

    void moveWithPausedLeader() {
        ModelLog log = cluster.oneOf(load.tables());
        load.write(log, 4);
        for (int i = 0; i < 3; i++) {
            load.pass(Duration.ofDays(4)); // until these tombstones are gone
        }
        SimBroker leader = cluster.leader(log);
        SimBroker target = startMove(log);
        awaitHalfCopy(log, target);
        long copied = copiedEnd(log, target);
        cluster.findings()
                .reachedIf(
                        copied < cluster.leadersLog(log).tombstoneHorizon(),
                        Situation.LEADER_PAUSED_BELOW_HORIZON);
        leader.pause();
        load.startWrites();
        cluster.runFor(Duration.ofMillis(1_200L + cluster.random().nextInt(600)));
        leader.resume();
        cluster.expect(
                Violation.MOVE,
                "the move of " + log + " ends",
                () -> !cluster.entry(log).moving() || copiedEnd(log, target) < copied);
        if (copiedEnd(log, target) < copied) {
            cluster.findings()
                    .violated(
                            Violation.COPY_RESTARTED,
                            "%s had %s up to offset %d before its leader paused"
                                    .formatted(target, log, copied));
        }
    }

    void moveOldRecords() {
        ModelLog log = load.anyOf(AgeTopic.EVENTS);
        load.write(log, 16);
        load.pass(AgeTopic.SEGMENT_AGE.plusDays(1));
        int atLeader = cluster.leadersLog(log).segmentCount();
        SimBroker target = startMove(log);
        cluster.awaitWhole();
        PartitionLog copy = target.log(cluster.entry(log)).orElseThrow();
        cluster.findings()
                .reachedIf(copy.sizeBytes() > AgeTopic.SEGMENT_BYTES, Situation.OLD_RECORDS_COPIED);
        // The leader's segments may be from a time with a larger segment.bytes.
        long usual = Math.max(atLeader, copy.sizeBytes() / AgeTopic.SEGMENT_BYTES + 1);
        cluster.findings()
                .atMost(
                        Violation.COPY_FRAGMENTED,
                        "segments of " + log + " on " + target,
                        copy.segmentCount(),
                        usual * 3 / 2 + 2);
    }

    /**
     * Cancels a move that may have lasted for days. Sometimes repeats it, so that the broker may
     * still have the half copy.
     */
    void moveAndCancel() {
        ModelLog log = cluster.oneOf(load.tables());
        List<SimBroker> before = cluster.holders(log);
        SimBroker target = cluster.oneOf(cluster.without(log));
        operator.move(log, cluster.oneOf(before), target, cluster.leadersLog(log).sizeBytes() / 10);
        cluster.runFor(Duration.ofMillis(cluster.random().nextInt(1_500)));
        load.busyDays(cluster.random().nextInt(4));
        if (copiedEnd(log, target) == log.end() || !cluster.entry(log).moving()) {
            return;
        }
        operator.cancelMove(log);
        cluster.findings().reached(Situation.MOVE_CANCELLED);
        if (!cluster.holders(log).equals(before)) {
            cluster.findings()
                    .violated(
                            Violation.MOVE,
                            "a cancel left %s on %s instead of %s"
                                    .formatted(log, cluster.holders(log), before));
        }
        if (cluster.random().nextBoolean()) {
            load.write(log, 4);
            cluster.runUpkeep();
            operator.move(log, cluster.oneOf(before), target, Operator.UNTHROTTLED);
        }
    }

    /**
     * Moves a table around while its tombstones expire within minutes. So brokers get back logs
     * that they have set aside, with keys that were deleted since, and unfinished copies meet other
     * leaders.
     */
    void moveBackAndForth() {
        ModelLog log = cluster.oneOf(load.tables());
        Duration usual = load.deleteRetention();
        Duration brief = Duration.ofMinutes(2);
        load.deleteRetentionChanges(brief);
        operator.set(log.topic(), "delete.retention.ms", brief.toMillis());
        for (int i = 0; i < RESTLESS_STEPS; i++) {
            load.write(log, 1 + cluster.random().nextInt(5));
            disturb(log);
            cluster.runFor(Duration.ofMillis(cluster.random().nextInt(400)));
            load.startReaders();
            load.leap(Duration.ofSeconds(30L + cluster.random().nextInt(100)));
            cluster.runFor(AgeCluster.UPKEEP_INTERVAL);
            load.continueReaders();
        }
        operator.set(log.topic(), "delete.retention.ms", usual.toMillis());
        cluster.runUpkeep();
        load.deleteRetentionChanges(usual);
    }

    private void disturb(ModelLog log) {
        SimBroker holder = cluster.oneOf(cluster.holders(log));
        PartitionEntry entry = cluster.entry(log);
        int choice = cluster.random().nextInt(8);
        if (choice == 0) {
            holder.kill();
            cluster.start(holder);
        } else if (choice < 3) {
            operator.elect(log, holder);
        } else if (choice < 6 && !entry.moving()) {
            List<SimBroker> keepers =
                    cluster.without(log).stream()
                            .filter(broker -> hasSetAside(broker, log))
                            .toList();
            cluster.findings()
                    .reachedIf(keepers.contains(startMove(log)), Situation.FORMER_LOG_RETURNED);
        } else if (choice == 6 && entry.isr().size() >= log.topic().replicas()) {
            operator.cancelMove(log);
        }
    }

    private static boolean hasSetAside(SimBroker broker, ModelLog log) {
        return DiskWatch.files(broker, SimBroker.DATA).keySet().stream()
                .anyMatch(file -> file.toString().contains(log + "."));
    }

    /** Starts a throttled move, and returns the broker that gets the replica. */
    private SimBroker startMove(ModelLog log) {
        SimBroker target = cluster.oneOf(cluster.without(log));
        operator.move(
                log,
                cluster.oneOf(cluster.holders(log)),
                target,
                cluster.leadersLog(log).sizeBytes() / MOVE_SECONDS);
        return target;
    }

    private void awaitHalfCopy(ModelLog log, SimBroker target) {
        long half = cluster.leadersLog(log).sizeBytes() / 2;
        cluster.await(
                target + " has half of " + log,
                () ->
                        !cluster.entry(log).moving()
                                || target.log(cluster.entry(log))
                                        .filter(copy -> copy.sizeBytes() >= half)
                                        .isPresent());
    }

    private long copiedEnd(ModelLog log, SimBroker target) {
        return target.log(cluster.entry(log)).map(PartitionLog::logEndOffset).orElse(0L);
    }
}
