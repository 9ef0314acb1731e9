// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import java.util.EnumSet;
import java.util.Set;

/** Faults and changes that can happen to a simulated cluster. */
public enum SimFault {
    /** A process is killed and started again. */
    KILL,
    /** A machine loses its power and everything that its disk had not forced. */
    POWER_CUT,
    /** The same in the middle of a disk operation. */
    POWER_CUT_AT_WORK,
    /** A process is paused for a while. */
    PAUSE,
    /** A machine is cut off from all others, in both directions. */
    ISOLATION,
    /** One machine cannot reach another. The other direction works. */
    ONE_WAY_CUT,
    /** Two machines cannot reach each other. Others reach both. */
    PAIR_CUT,
    /** Packets from one machine to another are slow. */
    DELAY,
    /** A wall clock is set forward or back. */
    CLOCK_STEP,
    /** A disk is full for a while. */
    FULL_DISK,
    /** The fsyncs of one broker, or of all, hang for a while and then succeed. */
    DISK_STALL,
    /** A bit flips in what a replica has stored. */
    BIT_FLIP,
    /** A broker gets an empty disk. */
    LOST_DISK,
    /** A broker's machine loses its power while another replica in sync is complete. */
    POWER_CUT_OF_ONE,
    /** The oldest records of a partition are deleted. */
    RECORDS_DELETED,
    /** A broker is stopped in order and started again. */
    ORDERLY_STOP,
    /** The min ISR of the topic changes. */
    MIN_ISR_CHANGE,
    /** The topic gets another partition. */
    NEW_PARTITION,
    /** A topic is deleted and created again with the same name. */
    TOPIC_MADE_ANEW,
    /** A partition is moved to other brokers. */
    MOVE,
    /** A move is cancelled before it is complete. */
    CANCELLED_MOVE,
    /** An operator asks for another leader. */
    ELECTION,
    /** A broker is emptied, stopped and unregistered, and comes back. */
    FORGOTTEN_BROKER,
    /**
     * All brokers stop, and the first one to come back has an earlier state of its disk. The disk
     * is a snapshot of the same registration, so nothing shows that it is old.
     */
    DISK_SET_BACK,
    /**
     * Packets between all brokers are a little slow, so that their connections overtake each other.
     */
    JITTER,
    /** Another member joins the consumer group. */
    MEMBER_JOINS,
    /** A second process starts with the name of a member. */
    MEMBER_TWIN,
    /** A member leaves in order. */
    MEMBER_LEAVES,
    /** A member is killed and started again. */
    MEMBER_KILLED,
    /** A member processes nothing for a while, but keeps its stream. */
    MEMBER_STALLS,
    /** The process of a member is paused. */
    MEMBER_PAUSED,
    /** The stream of a member breaks. */
    MEMBER_RECONNECTS,
    /** A member is replaced by the loop of the README, with 30 to 50 ms for each record. */
    SLOW_MEMBER,
    /** The connections of the members reach their maximum age. */
    STREAMS_AGE,
    /** The broker that coordinates the group or the queue is killed and started again. */
    COORDINATOR_KILLED,
    /** An operator resets the group to the first records. */
    GROUP_RESET,
    /** The broker of a member cannot reach some other nodes until the end. Clients reach it. */
    LASTING_CUT,
    /** All requests to the object store fail for a while. */
    STORE_DOWN,
    /** A share of the requests to the store fails. Some of them take effect, at once or later. */
    STORE_FAILS,
    /** PUTs time out, and take effect seconds later. */
    LATE_PUT,
    /** A share of the downloads has a flipped bit. */
    DAMAGED_DOWNLOAD,
    /** The uploads and sweeps of a leader hang, while another broker takes its place. */
    HUNG_UPLOADS,
    /** Commits of tiers reach the controllers again, or late. */
    LATE_COMMIT,
    /** A replica falls behind, and then is the only one that runs. */
    STALE_SURVIVOR,
    /** The same, and the last commits of the former leaders arrive after its election. */
    LATE_FORMER_LEADER,
    /** All brokers lose their power at once. */
    BLACKOUT,
    /** A worker of the queue is killed, and another one starts. */
    WORKER_KILLED,
    /** A worker returns its tasks and stops, and another one starts. */
    WORKER_STOPS,
    /** A worker ends no task for a while, but keeps its stream. */
    WORKER_STALLS,
    /** The process of a worker is paused. */
    WORKER_PAUSED,
    /** The stream of a worker breaks. */
    WORKER_RECONNECTS;

    /** Returns the faults of the object store and of commits, together with others. */
    public static Set<SimFault> ofTiersAnd(Set<SimFault> others) {
        Set<SimFault> faults = EnumSet.range(STORE_DOWN, LATE_COMMIT);
        faults.addAll(others);
        return faults;
    }

    private static Set<SimFault> ofClustersExcept(Set<SimFault> excluded) {
        Set<SimFault> faults = EnumSet.range(KILL, DISK_SET_BACK);
        faults.removeAll(excluded);
        return faults;
    }

    /** Returns the faults of a consumer group and of its topics, together with others. */
    public static Set<SimFault> ofGroupsAnd(Set<SimFault> others) {
        Set<SimFault> faults = EnumSet.range(MEMBER_JOINS, GROUP_RESET);
        faults.addAll(EnumSet.of(NEW_PARTITION, TOPIC_MADE_ANEW, RECORDS_DELETED));
        faults.addAll(others);
        return faults;
    }

    /** Returns the faults of a work queue and of its topic, together with others. */
    public static Set<SimFault> ofQueuesAnd(Set<SimFault> others) {
        Set<SimFault> faults = EnumSet.range(WORKER_KILLED, WORKER_RECONNECTS);
        faults.addAll(EnumSet.of(COORDINATOR_KILLED, NEW_PARTITION, RECORDS_DELETED));
        faults.addAll(others);
        return faults;
    }

    /** Returns the faults during which a group must make progress. */
    public static Set<SimFault> allowingProgress() {
        return EnumSet.of(SLOW_MEMBER, STREAMS_AGE, LASTING_CUT);
    }

    /** Returns the faults that may never lose an acknowledged record, in any combination. */
    public static Set<SimFault> all() {
        return ofClustersExcept(
                EnumSet.of(POWER_CUT_OF_ONE, DISK_SET_BACK)); // POWER_CUT includes the first
    }

    /** Returns the faults that no operator asks for. */
    public static Set<SimFault> accidents() {
        return EnumSet.range(KILL, FULL_DISK);
    }

    /**
     * Returns the faults that a topic with {@code flush=os} survives. Power cuts of several
     * machines at once may lose records that were only in memory.
     */
    public static Set<SimFault> sparingMemory() {
        return ofClustersExcept(EnumSet.of(POWER_CUT, POWER_CUT_AT_WORK, DISK_SET_BACK));
    }

    /** Returns the faults that may happen to a broker with the only copy. */
    public static Set<SimFault> ofOneBroker() {
        return ofClustersExcept(
                EnumSet.of(
                        BIT_FLIP,
                        LOST_DISK,
                        POWER_CUT_OF_ONE,
                        MOVE,
                        CANCELLED_MOVE,
                        ELECTION,
                        FORGOTTEN_BROKER,
                        DISK_SET_BACK));
    }

    /** Returns a disk that is set back, and the faults of brokers that must notice it. */
    public static Set<SimFault> withDisksSetBack() {
        return EnumSet.of(DISK_SET_BACK, KILL, PAUSE, DELAY, ELECTION);
    }
}
