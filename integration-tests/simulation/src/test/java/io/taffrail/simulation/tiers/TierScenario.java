// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.faults.Disturbance;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.planted.BugScripts;
import io.taffrail.simulation.tiers.TierOptions.Ending;
import io.taffrail.simulation.tiers.TierOptions.Retention;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Kinds of simulated runs with tiered topics. The seed also chooses retention and ending. */
enum TierScenario {
    /** All faults that lose no acknowledged record. */
    EVERYTHING,
    /** The same with transactions in a second tiered topic. */
    TRANSACTIONS,
    /** Unclean elections, and power cuts with {@code flush=os} (S8). */
    LOSSES,
    /** Only unclean elections whose former leaders still commit (S3). */
    FORMER_LEADERS,
    /** Changes of leaders, with few other faults, so that many uploads meet them. */
    ELECTIONS,
    /** Only former leaders whose sweeps continue late (S6). */
    LATE_SWEEPS,
    /** Only damaged downloads (S12). */
    DAMAGED_DOWNLOADS,
    /**
     * Recovery from an old state of a controller, after faults that leave all logs in place (S16).
     */
    RECOVERY;

    private static final Duration HALF = Duration.ofMillis(7_500);

    TierRun run(long seed, TierBug bug) {
        Retention retention =
                this == TRANSACTIONS || this == RECOVERY
                        ? Retention.UNLIMITED
                        : List.of(Retention.values()).get(Math.floorMod(seed, 3));
        Ending ending =
                this == RECOVERY
                        ? Ending.RECOVERY
                        : seed % 2 == 0 && this != TRANSACTIONS ? Ending.DELETION : Ending.RESTORE;
        Set<SimFault> faults = faults();
        if (retention == Retention.AGE) {
            faults.remove(
                    SimFault.CLOCK_STEP); // the invariant of retention needs the leader's time
        }
        return TierRun.of(
                seed,
                cluster()
                        .withTier(
                                new TierOptions(
                                        retention,
                                        this == LOSSES || this == FORMER_LEADERS,
                                        ending,
                                        bug)),
                this == LATE_SWEEPS
                        ? Disturbance.scripted(BugScripts::sweepAsAFormerLeader)
                        : Disturbance.random(faults, HALF));
    }

    private SimOptions cluster() {
        return switch (this) {
            case EVERYTHING -> SimOptions.ROOMY;
            case TRANSACTIONS -> SimOptions.ROOMY.withWriters();
            case LOSSES, FORMER_LEADERS -> new SimOptions(1, 3, 2, 3, 1, "os");
            case ELECTIONS, LATE_SWEEPS, DAMAGED_DOWNLOADS, RECOVERY -> SimOptions.USUAL;
        };
    }

    Set<SimFault> faults() {
        return switch (this) {
            case EVERYTHING, TRANSACTIONS -> SimFault.ofTiersAnd(SimFault.all());
            case LOSSES ->
                    SimFault.ofTiersAnd(
                            EnumSet.of(
                                    SimFault.STALE_SURVIVOR,
                                    SimFault.BLACKOUT,
                                    SimFault.ISOLATION,
                                    SimFault.ELECTION,
                                    SimFault.RECORDS_DELETED));
            case FORMER_LEADERS -> EnumSet.of(SimFault.LATE_FORMER_LEADER);
            case LATE_SWEEPS -> EnumSet.noneOf(SimFault.class); // it has a script
            case DAMAGED_DOWNLOADS -> EnumSet.of(SimFault.DAMAGED_DOWNLOAD);
            case ELECTIONS ->
                    SimFault.ofTiersAnd(
                            EnumSet.of(
                                    SimFault.ELECTION,
                                    SimFault.ISOLATION,
                                    SimFault.PAUSE,
                                    SimFault.DELAY,
                                    SimFault.ORDERLY_STOP,
                                    SimFault.RECORDS_DELETED));
            case RECOVERY ->
                    SimFault.ofTiersAnd(
                            EnumSet.of(SimFault.KILL, SimFault.ELECTION, SimFault.ISOLATION));
        };
    }
}
