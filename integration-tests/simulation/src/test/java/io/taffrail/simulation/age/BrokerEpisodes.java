// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import io.taffrail.testsupport.PowerCut;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Episodes in which brokers come and go. At least four remain, so that every replica can move. */
record BrokerEpisodes(AgeCluster cluster, Workload load, Operator operator) {
    static final int FEWEST = 4;

    private static final String NEW_TOPIC = "campaign";
    private static final long THROTTLE = 4 << 10;
    private static final int THROTTLED_SECONDS = 2;

    /**
     * Adds a broker, which must get its share of a new topic at once, and of the others by a
     * balance.
     */
    void join() {
        SpreadChecks spread = new SpreadChecks(cluster);
        cluster.addBroker();
        operator.create(NEW_TOPIC, 3 * cluster.running().size(), 2, Map.of());
        spread.check(NEW_TOPIC);
        cluster.awaitWhole();
        failOver(spread);
        operator.delete(NEW_TOPIC);
        load.startWrites();
        operator.balance();
        cluster.awaitWhole();
        spread.checkAll();
    }

    private void failOver(SpreadChecks spread) {
        SimBroker failing = cluster.anyBroker();
        List<PartitionEntry> led =
                cluster.entriesOf(NEW_TOPIC).stream()
                        .filter(entry -> entry.isLedBy(failing.id()))
                        .toList();
        failing.kill();
        awaitFenced(failing);
        spread.checkHeirs(failing, led);
        cluster.start(failing);
        cluster.awaitWhole();
    }

    /** Empties a broker with a throttle, and then cancels that or lifts the throttle. */
    void leave() {
        load.pass(Duration.ofHours(2)); // so that no new replica finds a former log of its own
        SimBroker leaving = cluster.oneOf(cluster.holders(load.anyOf(AgeTopic.LEDGER)));
        addBrokersUpTo(FEWEST + 1);
        List<PartitionEntry> before = cluster.entries();
        operator.decommission(leaving, THROTTLE);
        cluster.runFor(Duration.ofSeconds(THROTTLED_SECONDS));
        cluster.running().forEach(broker -> checkThrottle(broker, before));
        load.startWrites();
        if (cluster.random().nextInt(3) == 0) {
            cluster.findings()
                    .reachedIf(
                            cluster.entries().stream().anyMatch(PartitionEntry::moving),
                            Situation.DECOMMISSION_CANCELLED);
            operator.cancelDecommission(leaving);
        } else {
            remove(List.of(leaving));
        }
    }

    /** Allows each new replica one batch above the throttle, because credit may be overdrawn. */
    private void checkThrottle(SimBroker broker, List<PartitionEntry> before) {
        List<PartitionLog> copies =
                before.stream()
                        .filter(entry -> entry.replicaOn(broker.id()).isEmpty())
                        .flatMap(entry -> broker.log(entry).stream())
                        .toList();
        cluster.findings()
                .atMost(
                        Violation.THROTTLE,
                        "bytes that " + broker + " has copied",
                        copies.stream().mapToLong(PartitionLog::sizeBytes).sum(),
                        THROTTLE * (THROTTLED_SECONDS + 1) + copies.size() * 6_500L);
    }

    /** Replaces one or two brokers that never return. */
    void die() {
        List<SimBroker> dead = new ArrayList<>();
        for (int count = 1 + cluster.random().nextInt(2); count > 0; count--) {
            SimBroker broker = dispensable();
            broker.cutPower(PowerCut.DROP_ALL_UNSYNCED);
            dead.add(broker);
        }
        cluster.findings()
                .reachedIf(
                        dead.size() == 2
                                && load.logs().stream()
                                        .anyMatch(log -> cluster.holders(log).containsAll(dead)),
                        Situation.TWO_REPLICAS_DIED);
        load.startWrites();
        dead.forEach(this::awaitFenced);
        addBrokersUpTo(FEWEST);
        remove(dead);
    }

    private void remove(List<SimBroker> leaving) {
        for (SimBroker broker : leaving) {
            operator.decommission(broker, Operator.UNTHROTTLED);
            cluster.runFor(Duration.ofMillis(cluster.random().nextInt(1_000)));
        }
        BooleanSupplier areEmpty =
                () -> leaving.stream().allMatch(broker -> cluster.entriesOn(broker).isEmpty());
        if (!cluster.expect(Violation.MOVE, leaving + " are emptied", areEmpty)) {
            leaving.forEach(cluster::start); // so that the run can find other violations
            cluster.await(leaving + " are emptied while they run", areEmpty);
        }
        leaving.forEach(SimBroker::kill);
        leaving.forEach(this::awaitFenced);
        leaving.forEach(operator::unregister);
        cluster.findings().reached(Situation.BROKER_LEFT);
    }

    /** Stops a broker for longer than tombstones stay, and sometimes than records do. */
    void stayAway() {
        SimBroker away = dispensable();
        switch (cluster.random().nextInt(3)) {
            case 0 -> away.kill();
            case 1 -> away.cutPower(PowerCut.DROP_ALL_UNSYNCED);
            default -> away.stopInOrder(() -> {});
        }
        cluster.await(away + " has stopped", () -> !away.isUp());
        awaitFenced(away);
        for (int i = 0; i < 3; i++) {
            load.tables().forEach(log -> load.write(log, 2));
            load.pass(Duration.ofDays(3L + cluster.random().nextInt(3)));
        }
        load.busyDays(1);
        cluster.findings()
                .reachedIf(
                        load.tables().stream().anyMatch(log -> cluster.holders(log).contains(away)),
                        Situation.REPLICA_MISSED_DAYS);
        cluster.start(away);
        cluster.awaitWhole();
        load.quietDays(1);
    }

    void replaceDisk() {
        SimBroker broker = dispensable();
        broker.loseDisk();
        load.startWrites();
        awaitFenced(broker);
        cluster.start(broker);
    }

    /** Returns a broker that has no partition's only replica. */
    private SimBroker dispensable() {
        return cluster.oneOf(cluster.without(load.anyOf(AgeTopic.LONE)));
    }

    private void addBrokersUpTo(int count) {
        while (cluster.running().size() < count) {
            cluster.addBroker();
        }
    }

    private void awaitFenced(SimBroker broker) {
        cluster.await(
                broker + " is fenced",
                () -> cluster.image().broker(broker.id()).orElseThrow().fenced());
    }
}
