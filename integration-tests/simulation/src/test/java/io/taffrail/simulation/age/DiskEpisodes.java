// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;

/** Episodes in which other data fills a broker's disk. */
record DiskEpisodes(AgeCluster cluster, Workload load, Operator operator) {
    /** Bytes of the reserve that a full disk lacks. */
    private static final long MISSING_BYTES = 8 << 10;

    void compactWithoutRoom() {
        ModelLog log = cluster.oneOf(load.tables());
        SimBroker full = cluster.oneOf(cluster.holders(log));
        load.pass(Duration.ofHours(2)); // so that it has no logs set aside, which it could delete
        load.write(log, 3);
        leaveFree(full, AgeCluster.RESERVE_BYTES / 4 * (1 + cluster.random().nextInt(3)));
        cluster.runFor(Duration.ofSeconds(2));
        cluster.findings()
                .reachedIf(
                        isReadOnly(full)
                                && full.log(cluster.entry(log)).orElseThrow().compactedEndOffset()
                                        < log.end(),
                        Situation.COMPACTION_WITHOUT_ROOM);
        load.quietDays(2);
        load.pass(Duration.ofDays(8));
        load.quietDays(1);
        makeRoom(full);
    }

    /** Deletes records, by a trim or by retention, while a full follower lacks the newest ones. */
    void freeFullFollower() {
        ModelLog log = load.anyOf(AgeTopic.EVENTS);
        load.pass(Duration.ofHours(2));
        load.write(log, 20);
        SimBroker full = cluster.oneOf(cluster.holders(log));
        fill(full);
        load.write(log, 1);
        cluster.findings()
                .reachedIf(
                        full.log(cluster.entry(log)).orElseThrow().logEndOffset() < log.end(),
                        Situation.FULL_FOLLOWER_BEHIND);
        if (cluster.random().nextBoolean()) {
            log.trimmed();
            operator.trim(log);
        } else {
            load.logsOf(AgeTopic.EVENTS).forEach(ModelLog::trimmed);
            operator.set(AgeTopic.EVENTS, "retention.bytes", AgeTopic.SEGMENT_BYTES);
        }
        expectRoom(full, "records of " + log + " were deleted");
        operator.set(AgeTopic.EVENTS, "retention.bytes", -1);
        makeRoom(full);
    }

    /** Adds a broker and balances, as the alert for a full disk advises. */
    void balanceFullBroker() {
        load.pass(Duration.ofHours(2));
        load.logsOf(AgeTopic.EVENTS, AgeTopic.SESSIONS).forEach(log -> load.write(log, 8));
        SimBroker full =
                Collections.max(
                        cluster.running(),
                        Comparator.comparingInt(broker -> cluster.entriesOn(broker).size()));
        int before = cluster.entriesOn(full).size();
        fill(full);
        cluster.addBroker();
        operator.balance();
        cluster.expect(
                Violation.MOVE,
                "the moves beside the full " + full + " end",
                () -> cluster.entries().stream().noneMatch(PartitionEntry::moving));
        int after = cluster.entriesOn(full).size();
        expectRoom(full, "a balance left it " + after + " of " + before + " replicas");
        cluster.findings().reachedIf(after < before, Situation.FULL_BROKER_RELIEVED);
        makeRoom(full);
    }

    private void expectRoom(SimBroker full, String cause) {
        if (!cluster.runUntil(() -> !isReadOnly(full), Duration.ofSeconds(6))) {
            cluster.findings()
                    .violated(Violation.STAYS_FULL, full + " is still full after " + cause);
        }
    }

    /** Takes the space that the broker frees by itself too, until it is read-only. */
    private void fill(SimBroker broker) {
        cluster.runUpkeep();
        cluster.note("the disk of " + broker + " fills up");
        cluster.await(
                broker + " is read-only",
                () -> {
                    leaveFree(broker, AgeCluster.RESERVE_BYTES - MISSING_BYTES);
                    return isReadOnly(broker);
                });
    }

    private static void leaveFree(SimBroker broker, long bytes) {
        broker.disk().setCapacityBytes(DiskWatch.usedBytes(broker) + bytes);
    }

    private void makeRoom(SimBroker broker) {
        cluster.note("the disk of " + broker + " has room again");
        broker.disk().setCapacityBytes(AgeCluster.DISK_BYTES);
        // A balance goes by the broker's last measurement.
        cluster.await(
                broker + " has noticed its room",
                () ->
                        !isReadOnly(broker)
                                && (long) broker.count("taffrail.disk.size.bytes")
                                        == AgeCluster.DISK_BYTES);
    }

    private boolean isReadOnly(SimBroker broker) {
        return cluster.image().broker(broker.id()).orElseThrow().readOnly();
    }
}
