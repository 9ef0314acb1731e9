// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.simulation.SimBroker;
import java.time.Duration;
import java.util.List;

/** Episodes in which a broker's clock or configuration suggests that records have expired. */
record ClockEpisodes(AgeCluster cluster, Workload load, Operator operator) {
    private static final Duration YEAR = Duration.ofDays(365);

    /** Lets a broker lead for longer than the retention with a clock that is a year ahead. */
    void runAhead() {
        ModelLog log = load.anyOf(AgeTopic.EVENTS);
        SimBroker wrong = cluster.oneOf(cluster.holders(log));
        restart(wrong, () -> wrong.clock().step(YEAR));
        lead(log, wrong);
        load.pass(AgeTopic.RETENTION.plusDays(1));
        lead(log, other(log, wrong));
        write(log);
        lead(log, wrong);
        restart(wrong, () -> wrong.clock().step(YEAR.negated()));
    }

    /** Lets a broker append with a clock that is a year behind, before a sound one leads. */
    void runBehind() {
        ModelLog log = load.anyOf(AgeTopic.EVENTS);
        SimBroker wrong = cluster.oneOf(cluster.holders(log));
        load.pass(AgeTopic.RETENTION.plus(AgeTopic.SEGMENT_AGE));
        restart(wrong, () -> wrong.clock().step(YEAR.negated()));
        lead(log, wrong);
        write(log);
        lead(log, other(log, wrong));
        restart(wrong, () -> wrong.clock().step(YEAR));
    }

    /** Starts a broker once with defaults that keep nothing. */
    void startWithOtherDefaults() {
        ModelLog log = load.anyOf(AgeTopic.EVENTS);
        SimBroker wrong = cluster.oneOf(cluster.holders(log));
        write(log);
        restart(wrong, () -> wrong.configure(List.of("topic.retention.bytes=0")));
        lead(log, wrong);
        restart(wrong, () -> wrong.configure(List.of("topic.retention.bytes=-1")));
    }

    /** Switches all brokers off for longer than the retention. No record may expire meanwhile. */
    void switchOff() {
        keepRecordsThrough(() -> {
            List<SimBroker> all = cluster.running();
            all.forEach(SimBroker::kill);
            load.leap(AgeTopic.RETENTION.multipliedBy(3));
            cluster.startTogether(all);
        });
    }

    /** Does the same with the controller, while the brokers stay up. */
    void loseController() {
        keepRecordsThrough(
                () -> cluster.withoutController(AgeTopic.RETENTION.multipliedBy(3), load::leap));
    }

    private void keepRecordsThrough(Runnable downtime) {
        load.finishReaders();
        load.awaitWrites();
        cluster.runUpkeep();
        List<ModelLog> logs = load.logsOf(AgeTopic.EVENTS, AgeTopic.SESSIONS);
        List<Long> starts = logStarts(logs);
        downtime.run();
        cluster.awaitWhole();
        cluster.runUpkeep();
        moveToANewBroker(logs.get(0));
        if (!logStarts(logs).equals(starts)) {
            cluster.findings()
                    .violated(
                            Violation.RETENTION,
                            "a downtime has moved the starts of %s from %s to %s"
                                    .formatted(logs, starts, logStarts(logs)));
        }
    }

    /** Lets a broker lead that has not seen the downtime. */
    private void moveToANewBroker(ModelLog log) {
        SimBroker joined = cluster.addBroker();
        operator.move(log, other(log, cluster.leader(log)), joined, Operator.UNTHROTTLED);
        cluster.await(joined + " has " + log, () -> cluster.holders(log).contains(joined));
        lead(log, joined);
        operator.balance();
        cluster.awaitWhole();
    }

    private List<Long> logStarts(List<ModelLog> logs) {
        return logs.stream().map(log -> cluster.leadersLog(log).logStartOffset()).toList();
    }

    private void restart(SimBroker broker, Runnable meanwhile) {
        load.awaitWrites();
        broker.stopInOrder(() -> {});
        cluster.await(broker + " has stopped", () -> !broker.isUp());
        meanwhile.run();
        cluster.start(broker);
        cluster.awaitWhole();
        cluster.runFor(Duration.ofSeconds(3)); // all brokers report their clocks
    }

    /** Moves a leadership, and checks what the new leader deletes while the records are new. */
    private void lead(ModelLog log, SimBroker leader) {
        cluster.awaitWhole();
        operator.elect(log, leader);
        cluster.await(leader + " leads " + log, () -> cluster.entry(log).isLedBy(leader.id()));
        cluster.runUpkeep();
        new LogChecks(cluster, log).checkStart(leader, cluster.leadersLog(log).logStartOffset());
    }

    private void write(ModelLog log) {
        load.write(log, 2);
        load.awaitWrites();
    }

    private SimBroker other(ModelLog log, SimBroker broker) {
        return cluster.oneOf(cluster.holders(log).stream().filter(each -> each != broker).toList());
    }
}
