// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testseed.BuildSlice;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the simulation finds planted bugs. Otherwise a passing simulation would prove nothing.
 */
final class PlantedBugsSimulationTest {
    private static final Duration WHILE = Duration.ofSeconds(15);
    private static final long SEEDS = 300;
    private static final int SEEDS_WITHOUT_BUG = 1000; // of which a build runs one

    private static final SimOptions ONE_REPLICA_OF_TWO_BROKERS =
            new SimOptions(3, 2, 2, 1, 1, "commit");

    /**
     * Cluster with more leaders to elect, so that more often one of them knows less than a
     * follower.
     */
    private static final SimOptions MANY_PARTITIONS = new SimOptions(1, 3, 6, 3, 2, "commit");

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("seeds")
    @Tag("also-soak")
    void isConvicted(PlantedBug bug) throws IOException {
        KnownSeeds.ofThisBuild()
                .require(
                        bug,
                        LongStream.rangeClosed(1, SEEDS),
                        seed -> bug.isConvictedBy(run(seed, bug, bug).wrong()));
    }

    /** Tests that the faults which are chosen for a bug do not fail a correct cluster. */
    @Test
    @Tag("seeds")
    void oneChoiceOfFaultsIsHarmlessWithoutItsBug() {
        List<PlantedBug> bugs = withOwnFaults();
        isNotConvictedWithout(bugs.get(BuildSlice.of(bugs.size())));
    }

    static List<PlantedBug> withOwnFaults() {
        return Stream.of(PlantedBug.values())
                .filter(bug -> !faults(bug).equals(SimFault.accidents()))
                .toList();
    }

    @Tag("seeds")
    @ParameterizedTest
    @MethodSource("withOwnFaults")
    void isNotConvictedWithout(PlantedBug bug) {
        SimRun run = run(1 + BuildSlice.of(SEEDS_WITHOUT_BUG), PlantedBug.NONE, bug);
        assertThat(run.isRight()).describedAs(run.report()).isTrue();
    }

    private static SimRun run(long seed, PlantedBug bug, PlantedBug lookedFor) {
        return SimRun.of(seed, options(lookedFor), bug, faults(lookedFor), WHILE);
    }

    private static SimOptions options(PlantedBug bug) {
        return switch (bug) {
            case STALE_ACKNOWLEDGEMENT -> MANY_PARTITIONS;
            case STRAYS_OF_AN_OLD_IMAGE_DELETED -> ONE_REPLICA_OF_TWO_BROKERS;
            default -> SimOptions.USUAL;
        };
    }

    /**
     * Returns the faults among which the bug is looked for. Some bugs show only in a combination
     * that other faults would make rare.
     */
    private static Set<SimFault> faults(PlantedBug bug) {
        return switch (bug) {
            case SAME_EPOCH_RESTART ->
                    EnumSet.of(SimFault.POWER_CUT_AT_WORK, SimFault.PAUSE, SimFault.DELAY);
            case STALE_ACKNOWLEDGEMENT -> EnumSet.of(SimFault.ELECTION, SimFault.PAIR_CUT);
            case BROKER_EPOCH_IGNORED ->
                    EnumSet.of(
                            SimFault.KILL, SimFault.ISOLATION, SimFault.PAIR_CUT, SimFault.DELAY);
            case LEADER_EPOCH_IGNORED ->
                    EnumSet.of(SimFault.ELECTION, SimFault.DELAY, SimFault.PAIR_CUT);
            case ISR_RACES_WITH_MIN_ISR ->
                    EnumSet.of(
                            SimFault.MIN_ISR_CHANGE,
                            SimFault.PAIR_CUT,
                            SimFault.ONE_WAY_CUT,
                            SimFault.DELAY);
            case STRAYS_OF_AN_OLD_IMAGE_DELETED ->
                    EnumSet.of(SimFault.MOVE, SimFault.KILL, SimFault.ISOLATION, SimFault.PAUSE);
            // An honest disk loses only unacknowledged bytes. BIT_FLIP also damages others.
            case TORN_TAIL_TAKEN_FOR_HARMLESS ->
                    EnumSet.of(SimFault.BIT_FLIP, SimFault.KILL, SimFault.POWER_CUT_AT_WORK);
            case READ_ENDS_AT_THE_FOLLOWERS_END -> EnumSet.of(SimFault.JITTER, SimFault.ELECTION);
            case COMMITTED_RECORDS_TRUNCATED -> SimFault.withDisksSetBack();
            default -> SimFault.accidents();
        };
    }
}
