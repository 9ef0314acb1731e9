// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.simulation.LongRun;
import io.taffrail.simulation.SeedSearch;
import io.taffrail.testseed.BuildSlice;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the invariants of transactions hold in random histories, and find planted bugs. */
final class TransactionHistoryTest {
    private static final int SEEDS = 10_000;
    private static final int SLICE = 5; // seeds, of which one has unclean elections

    /** A history is cheap, and the rarest bugs show in about one of 50. */
    private static final int SEEDS_FOR_BUGS = 1_500;

    private static ModelCluster holds(long seed) {
        return holds(seed, ModelOdds.of(seed));
    }

    private static ModelCluster holds(long seed, ModelOdds odds) {
        ModelCluster cluster = new ModelCluster(seed, odds, TransactionBug.NONE);
        try {
            cluster.run();
        } catch (RuntimeException e) {
            throw new AssertionError(
                    "seed %d: %s%n%s"
                            .formatted(seed, e, String.join("\n", cluster.world().trace())),
                    e);
        }
        return cluster;
    }

    @Test
    void theInvariantsHoldInASliceOfTheHistories() {
        long first = Long.getLong("simulation.seed", (long) BuildSlice.of(SEEDS / SLICE) * SLICE);
        LongStream.range(first, first + SLICE).forEach(TransactionHistoryTest::holds);
    }

    @Test
    @Tag("seeds")
    void theInvariantsHoldInManyHistories() {
        assertAll(LongRun.seeds(100).mapToObj(seed -> () -> holds(seed)));
    }

    @Test
    void aSeedDeterminesItsHistory() {
        assertThat(holds(2).world().trace()).isNotEmpty().isEqualTo(holds(2).world().trace());
    }

    @Test
    @Tag("seeds")
    void theInvariantsHoldWithEarlyCommits() {
        assertAll(LongRun.seeds(20).mapToObj(seed -> () -> holds(seed, ModelOdds.EARLY_COMMITS)));
    }

    @Test
    void aCopyChangesItsLeaderInsideACompactedTransaction() {
        holds(244_271_262_000_000_059L, ModelOdds.EARLY_COMMITS);
    }

    @Test
    @Tag("seeds")
    void aMarkerCommitsNoBatchOfAnotherAttempt() {
        new ModelCluster(1, ModelOdds.SCRIPTED, TransactionBug.NONE).run(OvertakenMarker::play);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("seeds")
    void anInvariantFindsThePlantedBug(TransactionBug bug) {
        SeedSearch.require(bug, SEEDS_FOR_BUGS, seed -> isFound(bug, seed));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("soak")
    void anInvariantFindsThePlantedBugWithTheUsualOdds(TransactionBug bug) {
        SeedSearch.requireInSoak(bug, 10_000, seed -> isFoundWithTheUsualOdds(bug, seed));
    }

    private static boolean isFound(TransactionBug bug, long seed) {
        return switch (bug) {
            case CHECK_ABOVE_WATERMARK ->
                    finds(
                            "records are lost",
                            () -> new ModelCluster(seed, ModelOdds.EARLY_COMMITS, bug).run());
            case MARKER_IGNORES_EPOCH ->
                    finds(
                            "record 2 is repeated",
                            () ->
                                    new ModelCluster(seed, ModelOdds.SCRIPTED, bug)
                                            .run(OvertakenMarker::play));
            default -> isFoundWithTheUsualOdds(bug, seed);
        };
    }

    private static boolean isFoundWithTheUsualOdds(TransactionBug bug, long seed) {
        return finds("", () -> new ModelCluster(seed, ModelOdds.of(seed), bug).run());
    }

    private static boolean finds(String finding, Runnable history) {
        try {
            history.run();
            return false;
        } catch (TransactionInvariants.Violation found) {
            return found.getMessage().contains(finding);
        }
    }
}
