// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.simulation.LongRun;
import io.taffrail.simulation.SeedSearch;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests tiered topics in whole clusters, while nodes, disks, networks and the store have faults.
 */
final class TierSimulationTest {
    private static TierRun holds(TierScenario scenario, long seed) {
        TierRun result = scenario.run(seed, TierBug.NONE);
        assertThat(result.run().wrong())
                .describedAs(() -> scenario + ", " + result.run().report())
                .isEmpty();
        return result;
    }

    @Test
    void theBucketKeepsOneHistoryThroughLossesAndARestore() {
        assertThat(holds(TierScenario.LOSSES, 1).effects())
                .containsKeys(TierEffect.REMOTE_READ, TierEffect.RESTORED);
    }

    @Tag("seeds")
    @Test
    void theRunsReachEveryPartOfTieredStorage() {
        Set<TierEffect> reached = EnumSet.noneOf(TierEffect.class);
        reached.addAll(holds(TierScenario.LOSSES, 2).effects().keySet());
        reached.addAll(holds(TierScenario.TRANSACTIONS, 1).effects().keySet());
        reached.addAll(holds(TierScenario.RECOVERY, 1).effects().keySet());
        // Each change to the product changes the runs, so these may miss a rare effect.
        List<TierScenario> further =
                List.of(TierScenario.LOSSES, TierScenario.TRANSACTIONS, TierScenario.RECOVERY);
        for (int seed = 3;
                seed <= SeedSearch.CLUSTER_SEEDS && reached.size() < TierEffect.values().length;
                seed++) {
            // The seed also chooses the retention, by its remainder of 3.
            reached.addAll(holds(further.get((seed + seed / 3) % 3), seed).effects().keySet());
        }
        assertThat(reached).containsExactly(TierEffect.values());
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource(TierScenario.class)
    void theInvariantsHold(TierScenario scenario) {
        assertAll(LongRun.seeds(1).mapToObj(seed -> () -> holds(scenario, seed)));
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsThePlantedBug(TierBug bug) {
        SeedSearch.require(
                bug,
                SeedSearch.CLUSTER_SEEDS,
                seed -> narrowScenarioOf(bug).run(seed, bug).run().found(finding(bug)));
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsThePlantedBugAmongRandomFaults(TierBug bug) {
        SeedSearch.requireInSoak(
                bug,
                SeedSearch.SOAK_CLUSTER_SEEDS,
                seed -> !scenarioOf(bug).run(seed, bug).run().isRight());
    }

    /** Returns a scenario in which most runs find the bug. */
    static TierScenario narrowScenarioOf(TierBug bug) {
        return switch (bug) {
            case SWEEP_ABOVE_THE_MANIFEST -> TierScenario.LATE_SWEEPS;
            case UNCHECKED_CHUNK -> TierScenario.DAMAGED_DOWNLOADS;
            default -> scenarioOf(bug);
        };
    }

    /** Returns a part of the anomaly that the bug must cause, or "" if any will do. */
    private static String finding(TierBug bug) {
        return switch (bug) {
            case SWEEP_ABOVE_THE_MANIFEST -> "is not whole";
            case UNCHECKED_CHUNK -> "a reader of";
            default -> "";
        };
    }

    private static TierScenario scenarioOf(TierBug bug) {
        return switch (bug) {
            case UPLOAD_ABOVE_THE_STABLE_OFFSET, RANGES_OF_THE_SNAPSHOT ->
                    TierScenario.TRANSACTIONS;
            case COMMIT_AFTER_ANY_MANIFEST, SWEEP_ABOVE_THE_MANIFEST -> TierScenario.ELECTIONS;
            case COMMIT_OF_ANY_EPOCH -> TierScenario.FORMER_LEADERS;
            case TIER_ID_KEPT -> TierScenario.RECOVERY;
            default -> TierScenario.LOSSES;
        };
    }
}
