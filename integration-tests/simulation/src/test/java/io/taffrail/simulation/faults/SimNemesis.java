// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimWorld;
import io.taffrail.simulation.groups.GroupHarm;
import io.taffrail.simulation.groups.SimGroup;
import io.taffrail.simulation.queues.SimQueue;
import io.taffrail.simulation.queues.WorkerHarm;
import io.taffrail.simulation.tiers.TierHarm;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Causes random faults, ends them after a while, and counts those that took place. */
public final class SimNemesis {
    private static final Duration LONGEST_PEACE = Duration.ofMillis(1500);

    private final SimWorld world;
    private final SimChance chance;
    private final NodeHarm nodes;
    private final NetworkHarm network;
    private final DiskHarm disks;
    private final CopyHarm copies;
    private final RecordHarm records;
    private final TopicHarm topics;
    private final PlacementHarm places;
    private final GroupHarm group;
    private final TierHarm tiers;
    private final WorkerHarm workers;
    private final Duration longestPeace;
    private final List<SimFault> faults;
    private final Map<SimFault, Integer> done = new EnumMap<>(SimFault.class);
    private boolean active;

    private SimNemesis(SimCluster cluster, Set<SimFault> faults) {
        this.world = cluster.world();
        this.chance = new SimChance(world);
        this.nodes = new NodeHarm(cluster, chance);
        this.network = new NetworkHarm(cluster, chance);
        this.disks = new DiskHarm(cluster, chance);
        this.copies = new CopyHarm(cluster, chance);
        this.records = new RecordHarm(cluster, chance);
        this.topics = new TopicHarm(cluster, chance, cluster.admin());
        this.places = new PlacementHarm(cluster, chance, cluster.admin());
        this.group = new GroupHarm(cluster, chance);
        this.tiers = new TierHarm(cluster, chance);
        this.workers = new WorkerHarm(cluster, chance);
        // Clients recover faster than nodes, so their faults only meet if there are more of them.
        boolean harmsClients =
                cluster.options().group().isPresent() || cluster.options().queue().isPresent();
        this.longestPeace = LONGEST_PEACE.dividedBy(harmsClients ? 2 : 1);
        this.faults = List.copyOf(faults.stream().sorted().toList());
    }

    /**
     * Runs a cluster with {@code faults}, for {@code time} or until {@code enough} holds. Returns
     * how often each fault took place.
     */
    public static Map<SimFault, Integer> disturb(
            SimCluster cluster, Set<SimFault> faults, Duration time, BooleanSupplier enough) {
        SimNemesis nemesis = new SimNemesis(cluster, faults);
        if (SimFault.allowingProgress().containsAll(faults)) {
            cluster.workload(SimGroup.class)
                    .ifPresent(group -> group.invariants().requireProgress());
        }
        if (faults.equals(Set.of(SimFault.COORDINATOR_KILLED))) {
            cluster.workload(SimQueue.class)
                    .ifPresent(queue -> queue.invariants().requireLastingLeases());
        }
        nemesis.active = true;
        nemesis.strikeLater();
        cluster.runUntil(enough, time);
        nemesis.active = false;
        return nemesis.done;
    }

    private void strikeLater() {
        world.scheduler().after(chance.some(longestPeace), this::strike);
    }

    private void strike() {
        if (!active) {
            return;
        }
        SimFault fault = chance.oneOf(faults);
        strike(fault, () -> done.merge(fault, 1, Integer::sum));
        strikeLater();
    }

    private void strike(SimFault fault, Runnable happened) {
        switch (fault) {
            case KILL -> nodes.kill(happened);
            case POWER_CUT -> nodes.cutPower(happened);
            case POWER_CUT_AT_WORK -> nodes.cutPowerAtWork(happened);
            case PAUSE -> nodes.pause(happened);
            case CLOCK_STEP -> nodes.stepClock(happened);
            case ISOLATION -> network.isolate(happened);
            case ONE_WAY_CUT -> network.cutOneWay(happened);
            case PAIR_CUT -> network.cutBothWays(happened);
            case DELAY -> network.delay(happened);
            case JITTER -> network.jitter(happened);
            case FULL_DISK -> disks.fill(happened);
            case DISK_STALL -> disks.stall(happened);
            case BIT_FLIP -> copies.flipBit(happened);
            case LOST_DISK -> copies.loseDisk(happened);
            case POWER_CUT_OF_ONE -> copies.cutPower(happened);
            case RECORDS_DELETED -> records.delete(happened);
            case ORDERLY_STOP -> nodes.stopInOrder(happened);
            case FORGOTTEN_BROKER -> nodes.forgetBroker(happened);
            case DISK_SET_BACK -> copies.setDiskBack(happened);
            case MIN_ISR_CHANGE -> topics.changeMinIsr(happened);
            case NEW_PARTITION -> topics.addPartition(happened);
            case TOPIC_MADE_ANEW -> topics.makeAnew(happened);
            case MOVE -> places.move(happened);
            case CANCELLED_MOVE -> places.moveAndCancel(happened);
            case ELECTION -> places.elect(happened);
            case MEMBER_JOINS -> group.join(happened);
            case MEMBER_TWIN -> group.startTwin(happened);
            case MEMBER_LEAVES -> group.leave(happened);
            case MEMBER_KILLED -> group.kill(happened);
            case MEMBER_STALLS -> group.stall(happened);
            case MEMBER_PAUSED -> group.pause(happened);
            case MEMBER_RECONNECTS -> group.breakStream(happened);
            case COORDINATOR_KILLED -> nodes.killCoordinator(happened);
            case SLOW_MEMBER -> group.slowDown(happened);
            case STREAMS_AGE -> group.ageStreams(happened);
            case LASTING_CUT -> group.cutBroker(happened);
            case GROUP_RESET -> group.reset(happened);
            case STORE_DOWN -> tiers.stopStore(happened);
            case STORE_FAILS -> tiers.failRequests(happened);
            case LATE_PUT -> tiers.delayPuts(happened);
            case DAMAGED_DOWNLOAD -> tiers.damageDownloads(happened);
            case HUNG_UPLOADS -> tiers.hangUploads(places, happened);
            case LATE_COMMIT -> tiers.delayCommits(happened);
            case STALE_SURVIVOR -> tiers.leaveStaleReplica(happened);
            case LATE_FORMER_LEADER -> tiers.commitAfterUncleanElection(happened);
            case BLACKOUT -> tiers.cutAllPower(happened);
            case WORKER_KILLED -> workers.kill(happened);
            case WORKER_STOPS -> workers.stop(happened);
            case WORKER_STALLS -> workers.stall(happened);
            case WORKER_PAUSED -> workers.pause(happened);
            case WORKER_RECONNECTS -> workers.breakStream(happened);
        }
    }
}
