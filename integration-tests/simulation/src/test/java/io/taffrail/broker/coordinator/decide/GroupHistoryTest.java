// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.BrokenInvariantException;
import io.taffrail.simulation.LongRun;
import io.taffrail.testseed.BuildSlice;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the invariants of docs/internals/groups.md hold in random histories. */
class GroupHistoryTest {
    private static final int SEEDS = 10_000;
    private static final int SLICES = 1_000;
    private static final int SEEDS_FOR_BUGS = 100;

    private static Optional<String> violation(long seed, GroupBug bug) {
        try {
            GroupHistory.run(seed, bug);
            return Optional.empty();
        } catch (BrokenInvariantException e) {
            return Optional.of(e.getMessage());
        }
    }

    private static void holds(LongStream seeds) {
        seeds.forEach(seed ->
                assertThat(violation(seed, GroupBug.NONE)).describedAs("seed %d", seed).isEmpty());
    }

    @Test
    void theInvariantsHoldInASliceOfTheHistories() {
        int first = BuildSlice.of(SLICES) * (SEEDS / SLICES);
        holds(LongStream.range(first, first + SEEDS / SLICES));
    }

    /** This history resets a position and deletes its topic in one decision. */
    @Test
    void aGrantThatItsOwnDecisionReplacesNeedsNoRecord() {
        holds(LongStream.of(226));
    }

    /** In this history, the late first message of a broken stream ends the member's next one. */
    @Test
    void aMemberWhoseStreamIsEndedAsItJoinsMayLoseItsPartitions() {
        holds(LongStream.of(6798));
    }

    @Test
    @Tag("seeds")
    void theInvariantsHoldInManyHistories() {
        holds(LongRun.seeds(200));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("seeds")
    void aPlantedBugIsFound(GroupBug bug) {
        assertThat(LongStream.range(0, SEEDS_FOR_BUGS))
                .anyMatch(seed -> violation(seed, bug).isPresent());
    }
}
