// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import java.util.EnumSet;
import java.util.List;

/** Things that happen in the life of a cluster. Each begins and ends with all replicas in sync. */
enum Episode {
    QUIET_WEEKS,
    CHANGED_SETTINGS,
    LOWERED_BATCH_LIMIT,
    STEADY_UPDATES,
    ONLY_NEW_KEYS,
    COMPACTION_ON_FULL_DISK,
    FULL_FOLLOWER,
    FULL_BROKER_BALANCED,
    MOVE_DURING_COMPACTION,
    MOVE_WITH_PAUSED_LEADER,
    MOVE_OF_OLD_RECORDS,
    CANCELLED_MOVE,
    RESTLESS_HOUR,
    BROKER_JOINS,
    BROKER_LEAVES,
    BROKERS_DIE,
    BROKER_AWAY,
    DISK_REPLACED,
    CLOCK_AHEAD,
    CLOCK_BEHIND,
    OTHER_DEFAULTS,
    LONG_DOWNTIME,
    LONG_OUTAGE,
    PAUSED_QUEUE,
    OLD_POINT_RESTORED;

    /** Episodes of a cluster without queues and backups, whose files and bytes the model knows. */
    static final List<Episode> PLAIN = List.copyOf(EnumSet.range(QUIET_WEEKS, LONG_DOWNTIME));

    /** Episodes in which something seems old enough to be deleted. */
    static final List<Episode> OF_DELETIONS =
            List.copyOf(EnumSet.range(CLOCK_AHEAD, OLD_POINT_RESTORED));

    void happen(AgeCluster cluster, Workload load, Operator operator) {
        DataEpisodes data = new DataEpisodes(cluster, load, operator);
        DiskEpisodes disks = new DiskEpisodes(cluster, load, operator);
        MoveEpisodes moves = new MoveEpisodes(cluster, load, operator);
        BrokerEpisodes brokers = new BrokerEpisodes(cluster, load, operator);
        ClockEpisodes clocks = new ClockEpisodes(cluster, load, operator);
        switch (this) {
            case QUIET_WEEKS -> data.stayQuiet();
            case CHANGED_SETTINGS -> data.changeSettings();
            case LOWERED_BATCH_LIMIT -> data.lowerBatchLimit();
            case STEADY_UPDATES -> data.updateSteadily();
            case ONLY_NEW_KEYS -> data.addNewKeys();
            case COMPACTION_ON_FULL_DISK -> disks.compactWithoutRoom();
            case FULL_FOLLOWER -> disks.freeFullFollower();
            case FULL_BROKER_BALANCED -> disks.balanceFullBroker();
            case MOVE_DURING_COMPACTION -> moves.moveDuringCompaction();
            case MOVE_WITH_PAUSED_LEADER -> moves.moveWithPausedLeader();
            case MOVE_OF_OLD_RECORDS -> moves.moveOldRecords();
            case CANCELLED_MOVE -> moves.moveAndCancel();
            case RESTLESS_HOUR -> moves.moveBackAndForth();
            case BROKER_JOINS -> brokers.join();
            case BROKER_LEAVES -> brokers.leave();
            case BROKERS_DIE -> brokers.die();
            case BROKER_AWAY -> brokers.stayAway();
            case DISK_REPLACED -> brokers.replaceDisk();
            case CLOCK_AHEAD -> clocks.runAhead();
            case CLOCK_BEHIND -> clocks.runBehind();
            case OTHER_DEFAULTS -> clocks.startWithOtherDefaults();
            case LONG_DOWNTIME -> clocks.switchOff();
            case LONG_OUTAGE -> clocks.loseController();
            case PAUSED_QUEUE -> new QueueEpisode(cluster, load, operator).happen();
            case OLD_POINT_RESTORED -> new RestoreEpisode(cluster, load).happen();
        }
    }
}
