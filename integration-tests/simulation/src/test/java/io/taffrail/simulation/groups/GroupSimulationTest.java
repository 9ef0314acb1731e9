// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.broker.coordinator.decide.GroupBug;
import io.taffrail.simulation.LongRun;
import io.taffrail.simulation.SeedSearch;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimRun;
import io.taffrail.simulation.faults.Disturbance;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.planted.BugScripts;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.testseed.BuildSlice;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the invariants of docs/internals/groups.md in whole clusters. {@code -Dsimulation.seed=N}
 * repeats a seed.
 */
final class GroupSimulationTest {
    private static final Duration FAULTS_LAST = Duration.ofSeconds(15);
    private static final Duration SLOWNESS_LASTS = Duration.ofSeconds(50);
    private static final Set<SimFault> OF_GROUPS = SimFault.ofGroupsAnd(Set.of());
    private static final Set<SimFault> ALL = SimFault.ofGroupsAnd(SimFault.all());
    private static final int SEEDS = 50;

    /** Results of the runs that have passed. Several tests and bugs ask for the same run. */
    private static final Map<CorrectRun, Set<SimFault>> PASSED = new HashMap<>();

    /** Run without a planted bug. */
    private record CorrectRun(long seed, SimOptions options, Disturbance disturbance) {
        /** Requires that it passes. Returns the faults that took place. */
        Set<SimFault> holds() {
            return PASSED.computeIfAbsent(this, CorrectRun::runAndCheck);
        }

        private Set<SimFault> runAndCheck() {
            SimRun run =
                    SimRun.of(
                            SimClusterFactory.create(seed, options.withGroup(GroupBug.NONE)),
                            disturbance);
            assertThat(run.wrong()).describedAs(run::report).isEmpty();
            return run.done().keySet();
        }
    }

    private static SimRun run(long seed, SimOptions options, GroupBug bug, Set<SimFault> faults) {
        return SimRun.of(seed, options.withGroup(bug), PlantedBug.NONE, faults, FAULTS_LAST);
    }

    /** Runs a seed with the faults of groups, and with all. Returns those that took place. */
    private static Set<SimFault> holds(long seed) {
        Set<SimFault> done = EnumSet.noneOf(SimFault.class);
        done.addAll(new CorrectRun(seed, SimOptions.USUAL, random(OF_GROUPS)).holds());
        done.addAll(new CorrectRun(seed, SimOptions.ROOMY, random(ALL)).holds());
        return done;
    }

    @Test
    void aGroupSkipsNothingThroughFaultsOfMembersAndNodes() {
        assertThat(holds(Long.getLong("simulation.seed", 1L + BuildSlice.of(SEEDS))))
                .containsAnyElementsOf(OF_GROUPS);
    }

    @Tag("seeds")
    @Test
    void aGroupSkipsNothingForLong() {
        Set<SimFault> done = EnumSet.noneOf(SimFault.class);
        LongRun.seeds(4).forEach(seed -> done.addAll(holds(seed)));
        // Fixed seeds add the rare faults, because fresh ones can miss them by chance.
        for (long seed = 1; seed <= SEEDS && !done.equals(ALL); seed++) {
            done.addAll(holds(seed));
        }
        assertThat(done).isEqualTo(ALL);
    }

    /** Runs a seed with slow members. It has ageing streams, a lasting cut, or both. */
    private static void progresses(long seed) {
        Set<SimFault> faults = SimFault.allowingProgress();
        if (seed % 3 != 0) {
            faults.remove(seed % 3 == 1 ? SimFault.LASTING_CUT : SimFault.STREAMS_AGE);
        }
        SimOptions options = SimOptions.USUAL.withGroup(GroupBug.NONE);
        SimRun run = SimRun.of(seed, options, PlantedBug.NONE, faults, SLOWNESS_LASTS);
        assertThat(run.wrong()).describedAs(() -> run.wrong() + " in " + run.report()).isEmpty();
        assertThat(run.done()).containsOnlyKeys(faults);
    }

    @Test
    @Tag("seeds")
    void slowMembersProgressThroughAgeingStreamsAndCuts() {
        progresses(Long.getLong("simulation.seed", 1L + BuildSlice.of(SEEDS)));
    }

    @Tag("seeds")
    @Test
    void slowMembersProgressForLong() {
        assertAll(LongRun.seeds(2).mapToObj(seed -> () -> progresses(seed)));
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void eachPlantedBugIsFound(GroupBug bug) {
        long found =
                SeedSearch.require(
                        bug,
                        SeedSearch.CLUSTER_SEEDS,
                        seed -> runNarrow(seed, bug).found(finding(bug)));
        new CorrectRun(found, SimOptions.USUAL, narrow(bug)).holds();
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void eachPlantedBugIsFoundAmongRandomFaults(GroupBug bug) {
        long found =
                SeedSearch.requireInSoak(
                        bug,
                        SeedSearch.SOAK_CLUSTER_SEEDS,
                        seed -> !run(seed, SimOptions.USUAL, bug, faults(bug)).isRight());
        SimRun without = run(found, SimOptions.USUAL, GroupBug.NONE, faults(bug));
        assertThat(without.wrong()).describedAs(without::report).isEmpty();
    }

    private static SimRun runNarrow(long seed, GroupBug bug) {
        return SimRun.of(
                SimClusterFactory.create(seed, SimOptions.USUAL.withGroup(bug)), narrow(bug));
    }

    /** Returns faults with which most runs find the bug. */
    private static Disturbance narrow(GroupBug bug) {
        return switch (bug) {
            case RELEASE_WITHOUT_GRANT -> Disturbance.scripted(BugScripts::leaveDuringResets);
            case REASSIGNED_BEFORE_RELEASED -> Disturbance.scripted(BugScripts::joinDuringStalls);
            case NAME_IS_PROOF -> Disturbance.scripted(BugScripts::startTwinsDuringFailovers);
            case COMMITS_MOVE_BACK -> random(SimFault.MEMBER_JOINS, SimFault.JITTER);
            case COMMITS_NOT_FENCED ->
                    random(SimFault.MEMBER_JOINS, SimFault.JITTER, SimFault.GROUP_RESET);
            case NEW_PROCESS_KEEPS_GRANTS, LISTS_NOT_COMPARED ->
                    random(SimFault.MEMBER_JOINS, SimFault.MEMBER_KILLED);
            default -> random(faults(bug));
        };
    }

    /** Returns a part of the anomaly that the bug must cause, or "" if any will do. */
    private static String finding(GroupBug bug) {
        return switch (bug) {
            case RELEASE_WITHOUT_GRANT, COMMITS_NOT_FENCED -> "was skipped";
            case COMMITS_MOVE_BACK -> "went back";
            case REASSIGNED_BEFORE_RELEASED, NAME_IS_PROOF, NEW_PROCESS_KEEPS_GRANTS ->
                    " processes ";
            case LISTS_NOT_COMPARED -> "does not settle";
            default -> "";
        };
    }

    private static Disturbance random(SimFault... faults) {
        return random(Set.of(faults));
    }

    private static Disturbance random(Set<SimFault> faults) {
        return Disturbance.random(faults, FAULTS_LAST);
    }

    /**
     * Returns the random faults among which a bug is looked for. Others would only make it rare.
     */
    private static Set<SimFault> faults(GroupBug bug) {
        return switch (bug) {
            case REASSIGNED_BEFORE_RELEASED ->
                    EnumSet.of(
                            SimFault.MEMBER_JOINS, SimFault.MEMBER_LEAVES, SimFault.MEMBER_STALLS);
            case RELEASE_WITHOUT_GRANT ->
                    EnumSet.of(
                            SimFault.MEMBER_JOINS,
                            SimFault.MEMBER_LEAVES,
                            SimFault.MEMBER_PAUSED,
                            SimFault.GROUP_RESET);
            case GRANTS_START_AGAIN,
                    NO_WAIT_FOR_MISSING_MEMBERS,
                    NAME_IS_PROOF,
                    REPLAY_COMPARES_RECORDS ->
                    EnumSet.of(
                            SimFault.COORDINATOR_KILLED,
                            SimFault.MEMBER_TWIN,
                            SimFault.MEMBER_KILLED);
            case NEW_PROCESS_KEEPS_GRANTS, LISTS_NOT_COMPARED -> EnumSet.of(SimFault.MEMBER_KILLED);
            case REPLACED_STREAM_COUNTS -> EnumSet.of(SimFault.MEMBER_RECONNECTS);
            default -> OF_GROUPS;
        };
    }
}
