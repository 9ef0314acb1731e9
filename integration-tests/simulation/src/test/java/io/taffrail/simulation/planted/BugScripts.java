// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.DiskCopy;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimController;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimScript;
import io.taffrail.simulation.SimTable;
import io.taffrail.simulation.faults.NodeHarm;
import io.taffrail.simulation.groups.GroupHarm;
import io.taffrail.simulation.groups.SimGroup;
import io.taffrail.simulation.groups.SimMember;
import io.taffrail.testsupport.PowerCut;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Histories in which a planted bug shows, for the bugs that random faults find too rarely. A
 * correct cluster passes all of them.
 */
public final class BugScripts {
    private BugScripts() {}

    /**
     * Elects a replica that lacks the last batch, so that a follower truncates what it
     * acknowledged.
     */
    static void electTheShorterLog(SimScript script) {
        script.warmUp();
        SimBroker shorter = script.followers().get(0);
        SimBroker longer = script.followers().get(1);
        script.cut(script.leader(), List.of(shorter));
        script.pass(200);
        script.stall(longer, 1_500); // so it stays behind after the truncation
        script.elect(shorter);
        script.mendAll();
        script.pass(200);
    }

    /**
     * Does the same, and then elects the first leader again, to which the follower had
     * acknowledged.
     */
    static void electTheShorterLogAndReturn(SimScript script) {
        SimBroker first = script.leader();
        electTheShorterLog(script);
        script.elect(first);
        script.pass(1_000);
    }

    /** Delays the proposal to add a follower until that follower has a new process. */
    static void restartAProposedFollower(SimScript script) {
        SimBroker follower = holdBackAProposal(script);
        MetadataImage before = script.cluster().image();
        long formerEpoch = before.broker(follower.id()).orElseThrow().brokerEpoch();
        follower.kill();
        script.pass(700);
        follower.start();
        script.await(
                "the follower is registered again",
                () ->
                        script.cluster()
                                .image()
                                .broker(follower.id())
                                .filter(entry ->
                                        entry.active() && entry.brokerEpoch() > formerEpoch)
                                .isPresent());
        script.mendAll();
        script.pass(1_000);
    }

    /** Delays the proposal to add a follower until another broker leads. */
    static void deposeAProposingLeader(SimScript script) {
        SimBroker follower = holdBackAProposal(script);
        SimBroker former = script.leader();
        script.cut(follower, script.cluster().brokers()); // so the next leader does not add it
        script.elect(script.followers().get(1));
        script.mend(former, script.cluster().controllers());
        script.pass(1_000);
    }

    /**
     * Returns a follower that has caught up, and whose leader cannot send the proposal to add it.
     */
    private static SimBroker holdBackAProposal(SimScript script) {
        script.warmUp();
        SimBroker follower = script.followers().get(0);
        script.pauseUntilDropped(List.of(follower));
        script.cut(script.leader(), script.cluster().controllers());
        follower.resume();
        script.pass(300);
        return follower;
    }

    /** Lets a follower join the ISR and fall behind, while its leader hears no controller. */
    static void joinUnnoticed(SimScript script) {
        script.warmUp();
        SimBroker follower = script.followers().get(0);
        script.pauseUntilDropped(List.of(follower));
        List<SimBroker> leader = List.of(script.leader());
        script.cluster().controllers().forEach(controller -> script.cut(controller, leader));
        follower.resume();
        script.pass(500);
        script.cut(leader.get(0), List.of(follower));
        script.pass(1_000);
    }

    /** Lets both followers catch up with a leader that is alone in the ISR, and cannot add them. */
    static void catchUpBelowTheMinIsr(SimScript script) {
        script.warmUp();
        script.pauseUntilDropped(script.followers());
        script.cut(script.leader(), script.cluster().controllers());
        script.followers().forEach(SimNode::resume);
        script.pass(1_000);
    }

    /**
     * Begins a leader epoch, in which no follower is late yet, while one lacks committed records.
     */
    static void electBesideAStaleFollower(SimScript script) {
        script.warmUp();
        SimBroker stale = script.followers().get(0);
        script.cluster().brokers().forEach(broker -> script.cut(broker, List.of(stale)));
        script.await("the follower has left the ISR", () -> !script.isInIsr(stale));
        script.pass(300);
        script.elect(script.followers().get(1));
        script.pass(1_000);
    }

    /**
     * Raises the min ISR just before the leader removes both followers. The leader gets the answer,
     * but no metadata, unless its feed comes from the active controller.
     */
    static void raiseTheMinIsrBeforeAShrink(SimScript script) {
        script.warmUp();
        SimBroker leader = script.leader();
        script.setMinIsr(1, leader);
        script.pass(200);
        script.pauseBehind(script.followers());
        script.pass(1_500);
        script.cluster().controllers().stream()
                .filter(controller -> !controller.active())
                .forEach(controller -> script.cut(controller, List.of(leader)));
        script.setMinIsr(2, leader);
        script.pass(2_000);
    }

    /** Restarts a broker that gets its first image from before the move of a partition to it. */
    static void restartWithAnOldImage(SimScript script) {
        script.warmUp();
        List<SimController> controllers = script.cluster().controllers();
        SimController first = controllers.get(0); // a new process asks this one
        script.cut(first, controllers);
        controllers.forEach(other -> script.cut(other, List.of(first)));
        SimBroker target = script.followers().get(0);
        script.moveTo(target);
        script.pass(4_000);
        target.kill();
        target.start();
        script.pass(4_000);
    }

    /** Keeps a follower of the compacted topic away for several rounds of compaction. */
    static void missTombstones(SimScript script) {
        script.warmUp();
        script.pass(2_000);
        int leader = script.partitionOf(SimTable.TOPIC).leader().orElseThrow();
        List<SimBroker> brokers = script.cluster().brokers();
        brokers.get((leader + 1) % brokers.size()).kill();
        script.pass(13_000);
    }

    /** Slows the leader's packets, so that its answers overtake the high watermark. */
    static void delayTheHighWatermark(SimScript script) {
        script.warmUp();
        SimBroker leader = script.leader();
        for (SimBroker follower : script.followers()) {
            script.cluster()
                    .world()
                    .network()
                    .delay(leader.id(), follower.id(), Duration.ofMillis(150));
        }
        script.pass(8_000);
    }

    /** Cuts the power of all brokers. */
    static void loseUnforcedBytes(SimScript script) {
        script.warmUp();
        script.cluster().brokers().forEach(broker -> broker.cutPower(PowerCut.DROP_ALL_UNSYNCED));
    }

    /** Cuts the power of all brokers right after they have recovered their logs. */
    static void loseRecoveredBytes(SimScript script) {
        script.warmUp();
        List<SimBroker> brokers = script.cluster().brokers();
        brokers.forEach(SimBroker::kill);
        brokers.forEach(SimBroker::start);
        script.await(
                "the logs are open",
                () ->
                        brokers.stream()
                                .allMatch(broker -> broker.log(script.partition()).isPresent()));
        brokers.forEach(broker -> broker.cutPower(PowerCut.DROP_ALL_UNSYNCED));
    }

    /**
     * Damages the last entry of a follower, which it has acknowledged, while its process is down.
     */
    static void damageTheTail(SimScript script) {
        script.warmUp();
        script.cluster().clients().stopProducing();
        script.pass(2_500); // for a checkpoint, because the journal would repair the entry
        SimBroker follower = script.followers().get(0);
        PartitionLog log = follower.log(script.partition()).orElseThrow();
        Path segment = Collections.max(follower.segments(log));
        follower.kill();
        int lastByte = follower.disk().contents(segment).length - 1;
        script.cluster().copies().flip(follower, log, segment, lastByte, 0);
        follower.start();
        script.pass(1_000);
    }

    /**
     * Stops all brokers. A member of the ELR returns with an old disk and leads. The broker outside
     * the ELR returns next, and only it can contradict.
     */
    static void followAnOldCopy(SimScript script) {
        script.warmUp();
        List<SimBroker> brokers = script.cluster().brokers();
        try {
            List<DiskCopy> copies = new ArrayList<>();
            for (SimBroker broker : brokers) {
                copies.add(broker.copyDisk());
            }
            script.pass(1_500); // until all have stored a higher high watermark
            brokers.forEach(SimBroker::kill);
            script.await("all brokers are fenced", () -> script.partition().leader().isEmpty());
            SimBroker old = brokers.get(script.partition().elr().get(0));
            old.setDiskBack(copies.get(old.id()));
            script.cluster().copies().setBack(old);
            old.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        script.await("the old copy leads", () -> script.partition().leader().isPresent());
        List<Integer> elr = script.partition().elr();
        brokers.stream().filter(broker -> !elr.contains(broker.id())).forEach(SimBroker::start);
        script.pass(3_000);
    }

    /** Lets the sweep after a leader's first commit hang, until the next leader has uploaded. */
    public static void sweepAsAFormerLeader(SimScript script) {
        script.warmUp();
        SimCluster cluster = script.cluster();
        SimBroker first = script.leader();
        SimBroker sweeper = script.followers().get(0);
        script.elect(sweeper);
        PartitionEntry led = script.partition();
        script.awaitExactly(
                "the new leader commits a manifest",
                () ->
                        cluster.image()
                                .tiers()
                                .stateOf(led.topicId(), led.partition())
                                .manifest()
                                .filter(name -> name.leaderEpoch() == led.leaderEpoch())
                                .isPresent());
        sweeper.hangUploads(Duration.ofSeconds(7));
        script.pass(300);
        // So it reads no newer manifest.
        cluster.controllers().forEach(controller -> script.cut(controller, List.of(sweeper)));
        script.elect(first);
        script.pass(7_500);
        script.mendAll();
    }

    /** Lets members join while the owners have received records that they have not processed. */
    public static void joinDuringStalls(SimScript script) {
        script.warmUp();
        SimGroup group = SimGroup.of(script.cluster());
        for (int round = 0; round < 6; round++) {
            group.members().remove(0).leave();
            script.pass(800); // the other one gets both partitions
            group.members().get(0).stall(Duration.ofMillis(400));
            script.pass(150);
            group.startMember();
            script.pass(800);
        }
    }

    /**
     * Starts a second process of each member while the first one looks for the next coordinator.
     */
    public static void startTwinsDuringFailovers(SimScript script) {
        SimCluster cluster = script.cluster();
        SimGroup group = SimGroup.of(cluster);
        NodeHarm nodes = new NodeHarm(cluster, new SimChance(cluster.world()));
        script.warmUp();
        for (int round = 0; round < 4; round++) {
            List<String> names = List.of("first-" + round, "second-" + round);
            group.members().forEach(SimMember::leave);
            group.members().clear();
            names.forEach(group::startMember);
            script.pass(1_500);
            nodes.killCoordinator(() -> {});
            names.forEach(group::startMember);
            script.pass(2_500);
            cluster.brokers().forEach(SimBroker::start);
        }
    }

    /** Lets members leave while a reset replaces the grants that they release. */
    public static void leaveDuringResets(SimScript script) {
        SimCluster cluster = script.cluster();
        SimGroup group = SimGroup.of(cluster);
        GroupHarm harm = new GroupHarm(cluster, new SimChance(cluster.world()));
        for (int round = 0; round < 8; round++) {
            group.startMember();
            script.pass(1_000);
            SimMember leaving = group.members().remove(0);
            leaving.pause(Duration.ofMillis(200));
            leaving.leave();
            harm.reset(() -> {});
            script.pass(400);
        }
    }
}
