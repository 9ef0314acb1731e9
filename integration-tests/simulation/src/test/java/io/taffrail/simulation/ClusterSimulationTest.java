// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.simulation.faults.Disturbance;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.testseed.BuildSlice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Clusters keep what they acknowledged through all kinds of faults, and work again once the faults
 * have ended. A build runs the seeds of its slice, see {@link BuildSlice}. A failure names its
 * seed: {@code -Dsimulation.seed=N} runs it alone.
 */
final class ClusterSimulationTest {
    private static final Duration FAULTS_LAST = Duration.ofSeconds(15);
    private static final int MOST_SEEDS = Integer.getInteger("simulation.seeds", 100);
    private static final int SLICED_SEEDS = 5_000;
    private static final int ENOUGH_FAILURES = 20;
    private static final SimOptions ONE_CONTROLLER = new SimOptions(1, 3, 2, 3, 2, "commit");

    @Test
    void keepsWhatItAcknowledgedThroughEverything() {
        long first = 1 + (long) MOST_SEEDS * BuildSlice.of(SLICED_SEEDS / MOST_SEEDS);
        run(first, 8, MOST_SEEDS, SimOptions.ROOMY, SimFault.all());
    }

    /**
     * The only controller shrinks an ISR, and is killed before the next check. The leader has
     * already committed more than the former member has.
     */
    @Test
    void checksWithTheLastDecisionOfAKilledController() {
        long seed = Long.getLong("simulation.seed", 1L + BuildSlice.of(SLICED_SEEDS));
        SimCluster cluster = SimClusterFactory.create(seed, ONE_CONTROLLER);
        requireNoneWrong(
                wrong(
                        SimRun.of(
                                cluster,
                                Disturbance.scripted(ClusterSimulationTest::killAfterAShrink))));
    }

    private static void killAfterAShrink(SimScript script) {
        script.warmUp();
        SimCluster cluster = script.cluster();

        SimBroker follower = script.followers().get(0);
        PartitionLog behind = follower.log(script.partition()).orElseThrow();
        script.pauseBehind(List.of(follower));
        script.pass(500);

        assertThat(script.isInIsr(follower))
                .describedAs("%s in the ISR at the last check", follower)
                .isTrue();
        script.awaitExactly(
                "the leader commits without " + follower,
                () -> cluster.committedEnd(0) > behind.durableEndOffset());
        cluster.controllers().forEach(SimNode::kill);

        script.pass(100);
        assertThat(script.partition().isr()).doesNotContain(follower.id());
    }

    /** I6: followers know better than a leader whose disk is not what it was. */
    @Tag("seeds")
    @Test
    void keepsWhatItAcknowledgedWhenADiskIsSetBackForLong() {
        runLong(10, SimOptions.USUAL, SimFault.withDisksSetBack());
    }

    @Tag("seeds")
    @Test
    void keepsWhatItAcknowledgedThroughEverythingForLong() {
        runLong(40, SimOptions.ROOMY, SimFault.all());
    }

    @Tag("seeds")
    @Test
    void keepsWhatItAcknowledgedWithoutFsyncForLong() {
        runLong(10, SimOptions.ROOMY.withFlush("os"), SimFault.sparingMemory());
    }

    @Tag("seeds")
    @Test
    void keepsWhatItAcknowledgedWithOneReplicaForLong() {
        runLong(10, SimOptions.ALONE, SimFault.ofOneBroker());
    }

    private static void runLong(int usual, SimOptions options, Set<SimFault> faults) {
        long seeds = LongRun.count(usual);
        run(BuildSlice.firstSeed(), seeds, seeds + MOST_SEEDS, options, faults);
    }

    /**
     * Runs seeds until each fault has taken place.
     *
     * @param least seeds that run in any case
     * @param most seeds after which the test fails if a fault has not taken place
     */
    private static void run(
            long first, long least, long most, SimOptions options, Set<SimFault> faults) {
        Long only = Long.getLong("simulation.seed");
        if (only != null) {
            requireNoneWrong(wrong(SimRun.of(only, options, PlantedBug.NONE, faults, FAULTS_LAST)));
            return;
        }
        List<SimRun> wrong = new ArrayList<>();
        Map<SimFault, Integer> done = new EnumMap<>(SimFault.class);
        long acknowledged = 0;
        long lateArrivals = 0;
        long runs = 0;
        while (runs < most
                && wrong.size() < ENOUGH_FAILURES
                && (runs < least || lateArrivals == 0 || !done.keySet().equals(faults))) {
            SimRun run = SimRun.of(first + runs, options, PlantedBug.NONE, faults, FAULTS_LAST);
            runs++;
            wrong.addAll(wrong(run));
            run.done().forEach((fault, times) -> done.merge(fault, times, Integer::sum));
            acknowledged += run.acknowledged();
            lateArrivals += run.lateArrivals();
        }
        requireNoneWrong(wrong);
        assertThat(done.keySet())
                .describedAs("faults that took place in %d seeds from %d", runs, first)
                .isEqualTo(faults);
        assertThat(acknowledged).isGreaterThan(runs * 10);
        assertThat(lateArrivals).describedAs("what was overtaken").isPositive();
    }

    private static List<SimRun> wrong(SimRun run) {
        return run.isRight() ? List.of() : List.of(run);
    }

    private static void requireNoneWrong(List<SimRun> wrong) {
        assertThat(wrong.stream().map(SimRun::seed))
                .describedAs(wrong.stream().findFirst().map(SimRun::report).orElse("none"))
                .isEmpty();
    }

    @Test
    void theSameSeedMakesTheSameRun() {
        assertThat(trace(5)).isEqualTo(trace(5)).isNotEqualTo(trace(6));
    }

    private static Iterable<String> trace(long seed) {
        Duration time = Duration.ofSeconds(5);
        return SimRun.of(seed, SimOptions.USUAL, PlantedBug.NONE, SimFault.all(), time).trace();
    }
}
