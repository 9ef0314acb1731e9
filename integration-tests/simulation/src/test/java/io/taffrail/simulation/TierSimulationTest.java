// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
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
        assertThat(reached).containsExactly(TierEffect.values());
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource(TierScenario.class)
    void theInvariantsHold(TierScenario scenario) {
        assertAll(LongRun.seeds(1).mapToObj(seed -> () -> holds(scenario, seed)));
    }

    @Tag("seeds")
    @Tag("also-soak")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsThePlantedBug(TierBug bug) throws IOException {
        KnownSeeds.ofThisBuild()
                .require(
                        bug,
                        LongStream.rangeClosed(1, 300),
                        seed -> !scenarioOf(bug).run(seed, bug).run().isRight());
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
