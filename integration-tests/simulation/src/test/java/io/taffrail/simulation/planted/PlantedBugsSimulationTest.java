// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.simulation.SeedSearch;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimRun;
import io.taffrail.simulation.SimScript;
import io.taffrail.simulation.faults.Disturbance;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.testseed.BuildSlice;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the simulation finds planted bugs. Otherwise a passing simulation would prove nothing.
 */
final class PlantedBugsSimulationTest {
    private static final Duration WHILE = Duration.ofSeconds(15);

    private static final int SEEDS_WITHOUT_BUG = 1000; // of which a build runs one

    private static final SimOptions ONE_REPLICA_OF_TWO_BROKERS =
            new SimOptions(3, 2, 2, 1, 1, "commit");

    /**
     * Cluster with more leaders to elect, so that more often one of them knows less than a
     * follower.
     */
    private static final SimOptions MANY_PARTITIONS = new SimOptions(1, 3, 6, 3, 2, "commit");

    private static List<PlantedBug> bugs(Predicate<PlantedBug> which) {
        return Stream.of(PlantedBug.values())
                .filter(bug -> bug != PlantedBug.NONE)
                .filter(which)
                .toList();
    }

    static List<PlantedBug> withOwnFaults() {
        return bugs(bug -> !faults(bug).equals(SimFault.accidents()));
    }

    static List<PlantedBug> withNarrowSetUp() {
        return bugs(bug -> narrow(bug).isPresent());
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("seeds")
    void isConvicted(PlantedBug bug) {
        SetUp setUp = narrow(bug).orElseGet(() -> random(bug));
        SeedSearch.require(bug, SeedSearch.CLUSTER_SEEDS, seed -> setUp.finds(seed, bug));
    }

    @ParameterizedTest
    @MethodSource("withNarrowSetUp")
    @Tag("soak")
    void isConvictedAmongRandomFaults(PlantedBug bug) {
        SeedSearch.requireInSoak(
                bug, SeedSearch.SOAK_CLUSTER_SEEDS, seed -> random(bug).finds(seed, bug));
    }

    /** Tests that the faults which are chosen for a bug do not fail a correct cluster. */
    @Tag("seeds")
    @ParameterizedTest
    @MethodSource("withOwnFaults")
    void isNotConvictedWithout(PlantedBug bug) {
        requireHarmless(random(bug));
    }

    @Tag("seeds")
    @ParameterizedTest
    @MethodSource("withNarrowSetUp")
    void aCorrectClusterPassesTheNarrowSetUp(PlantedBug bug) {
        requireHarmless(narrow(bug).orElseThrow());
    }

    private static void requireHarmless(SetUp setUp) {
        SimRun run = setUp.run(1 + BuildSlice.of(SEEDS_WITHOUT_BUG), PlantedBug.NONE);
        assertThat(run.isRight()).describedAs(run.report()).isTrue();
    }

    /**
     * Cluster and faults in which a bug is looked for.
     *
     * @param finding part of the anomaly that the bug must cause; empty if any will do
     */
    record SetUp(SimOptions options, Disturbance disturbance, String finding) {
        SimRun run(long seed, PlantedBug bug) {
            return SimRun.of(SimClusterFactory.create(seed, options, bug), disturbance);
        }

        boolean finds(long seed, PlantedBug bug) {
            SimRun run = run(seed, bug);
            return bug.isConvictedBy(run.wrong()) && run.found(finding);
        }
    }

    /** Returns a set-up in which most runs find the bug, if random faults find it too rarely. */
    static Optional<SetUp> narrow(PlantedBug bug) {
        return switch (bug) {
            case STALE_ACKNOWLEDGEMENT -> script(BugScripts::electTheShorterLogAndReturn, "I3, I5");
            case NO_TRUNCATION ->
                    script(BugScripts::electTheShorterLog, "all that was sent is answered");
            case BROKER_EPOCH_IGNORED -> script(BugScripts::restartAProposedFollower, "I7, I8");
            case LEADER_EPOCH_IGNORED -> script(BugScripts::deposeAProposingLeader, "I7, I8");
            case HIGH_WATERMARK_OF_THE_COMMITTED_ISR -> script(BugScripts::joinUnnoticed, "I3, I5");
            case MIN_ISR_OF_THE_MAXIMAL_ISR ->
                    script(BugScripts::catchUpBelowTheMinIsr, "below the min ISR");
            case JOINS_BEFORE_IT_HAS_EVERYTHING ->
                    script(BugScripts::electBesideAStaleFollower, "I3, I5");
            case ISR_RACES_WITH_MIN_ISR ->
                    script(BugScripts::raiseTheMinIsrBeforeAShrink, "I3, I5");
            case TOMBSTONES_WAIT_FOR_NOBODY -> script(BugScripts::missTombstones, "P22");
            case TORN_TAIL_TAKEN_FOR_HARMLESS -> script(BugScripts::damageTheTail, "I2: the logs");
            case READ_ENDS_AT_THE_FOLLOWERS_END ->
                    script(MANY_PARTITIONS, BugScripts::delayTheHighWatermark, "P28");
            case STRAYS_OF_AN_OLD_IMAGE_DELETED ->
                    script(
                            ONE_REPLICA_OF_TWO_BROKERS,
                            BugScripts::restartWithAnOldImage,
                            "all that was sent is answered");
            case ACKNOWLEDGED_BEFORE_FSYNC ->
                    script(SimOptions.ALONE, BugScripts::loseUnforcedBytes, "was truncated");
            case NO_FSYNC_AFTER_RECOVERY ->
                    script(SimOptions.ALONE, BugScripts::loseRecoveredBytes, "was truncated");
            case DUPLICATE_ANSWERED_EARLY ->
                    Optional.of(
                            new SetUp(
                                    SimOptions.USUAL,
                                    Disturbance.random(Set.of(SimFault.JITTER), WHILE),
                                    "I4"));
            case COMMITTED_RECORDS_TRUNCATED ->
                    script(BugScripts::followAnOldCopy, "was truncated");
            default -> Optional.empty();
        };
    }

    private static Optional<SetUp> script(Consumer<SimScript> steps, String finding) {
        return script(SimOptions.USUAL, steps, finding);
    }

    private static Optional<SetUp> script(
            SimOptions options, Consumer<SimScript> steps, String finding) {
        return Optional.of(new SetUp(options, Disturbance.scripted(steps), finding));
    }

    static SetUp random(PlantedBug bug) {
        return new SetUp(options(bug), Disturbance.random(faults(bug), WHILE), "");
    }

    private static SimOptions options(PlantedBug bug) {
        return switch (bug) {
            case STALE_ACKNOWLEDGEMENT -> MANY_PARTITIONS;
            case STRAYS_OF_AN_OLD_IMAGE_DELETED -> ONE_REPLICA_OF_TWO_BROKERS;
            default -> SimOptions.USUAL;
        };
    }

    /**
     * Returns the random faults among which the bug is looked for. Some bugs show only in a
     * combination that other faults would make rare.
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
