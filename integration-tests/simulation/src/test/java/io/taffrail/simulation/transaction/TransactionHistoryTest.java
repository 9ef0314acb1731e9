// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.simulation.KnownSeeds;
import io.taffrail.simulation.LongRun;
import io.taffrail.testseed.BuildSlice;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the invariants of transactions hold in random histories, and find planted bugs. */
final class TransactionHistoryTest {
    private static final int SEEDS = 10_000;
    private static final int SLICE = 5; // seeds, of which one has unclean elections
    private static final int SEEDS_FOR_BUGS = 3_000;

    private static ModelCluster holds(long seed) {
        ModelCluster cluster = new ModelCluster(seed, TransactionBug.NONE);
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

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("seeds")
    @Tag("also-soak")
    void anInvariantFindsThePlantedBug(TransactionBug bug) throws IOException {
        KnownSeeds.ofThisBuild()
                .require(bug, LongStream.range(0, SEEDS_FOR_BUGS), seed -> isFound(bug, seed));
    }

    private static boolean isFound(TransactionBug bug, long seed) {
        try {
            new ModelCluster(seed, bug).run();
            return false;
        } catch (TransactionInvariants.Violation found) {
            return true;
        }
    }
}
