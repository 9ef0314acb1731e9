// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.broker.group.GroupBug;
import io.taffrail.testseed.BuildSlice;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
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
    private static final int SEEDS_FOR_BUGS = 300;

    private static SimRun run(long seed, SimOptions options, GroupBug bug, Set<SimFault> faults) {
        return SimRun.of(seed, options.withGroup(bug), PlantedBug.NONE, faults, FAULTS_LAST);
    }

    /** Runs a seed with the faults of groups, and with all. Returns those that took place. */
    private static Set<SimFault> holds(long seed) {
        Set<SimFault> done = EnumSet.noneOf(SimFault.class);
        for (SimRun run :
                List.of(
                        run(seed, SimOptions.USUAL, GroupBug.NONE, OF_GROUPS),
                        run(seed, SimOptions.ROOMY, GroupBug.NONE, ALL))) {
            assertThat(run.wrong()).describedAs(run::report).isEmpty();
            done.addAll(run.done().keySet());
        }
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

    @Tag("also-soak")
    @Tag("seeds")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void eachPlantedBugIsFound(GroupBug bug) throws IOException {
        SimRun without = run(seedThatFinds(bug), SimOptions.USUAL, GroupBug.NONE, faults(bug));
        assertThat(without.wrong()).describedAs(without::report).isEmpty();
    }

    private static long seedThatFinds(GroupBug bug) throws IOException {
        return KnownSeeds.ofThisBuild()
                .require(
                        bug,
                        LongStream.rangeClosed(1, SEEDS_FOR_BUGS),
                        seed -> !run(seed, SimOptions.USUAL, bug, faults(bug)).isRight());
    }

    /** Returns the faults among which a bug is looked for. Others would only make it rare. */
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
