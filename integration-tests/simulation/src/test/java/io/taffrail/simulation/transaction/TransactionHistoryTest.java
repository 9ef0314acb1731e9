// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.testseed.BuildSlice;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the invariants of transactions hold in random histories, and find planted bugs. */
final class TransactionHistoryTest {
    private static final int SEEDS = Integer.getInteger("simulation.transaction.seeds", 10_000);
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
        long first =
                Long.getLong(
                        "simulation.seed",
                        (long) BuildSlice.of(Math.max(1, SEEDS / SLICE)) * SLICE);
        LongStream.range(first, first + SLICE).forEach(TransactionHistoryTest::holds);
    }

    @Test
    @Tag("soak")
    void theInvariantsHoldInAllHistories() {
        assertAll(LongStream.range(0, SEEDS).mapToObj(seed -> () -> holds(seed)));
    }

    @Test
    void aSeedDeterminesItsHistory() {
        assertThat(holds(2).world().trace()).isNotEmpty().isEqualTo(holds(2).world().trace());
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void anInvariantFindsThePlantedBug(TransactionBug bug) {
        OptionalLong finding =
                LongStream.concat(
                                LongStream.of(knownSeed(bug)), LongStream.range(0, SEEDS_FOR_BUGS))
                        .filter(seed -> isFound(bug, seed))
                        .findFirst();
        assertThat(finding).describedAs("%s within %d seeds", bug, SEEDS_FOR_BUGS).isPresent();
        if (finding.getAsLong() != knownSeed(bug)) {
            System.err.printf("%s: knownSeed should be %d%n", bug, finding.getAsLong());
        }
    }

    private static boolean isFound(TransactionBug bug, long seed) {
        try {
            new ModelCluster(seed, bug).run();
            return false;
        } catch (TransactionInvariants.Violation found) {
            return true;
        }
    }

    private static long knownSeed(TransactionBug bug) {
        return switch (bug) {
            case LEADER_ABORTS_ALONE,
                    TIMEOUT_WITHOUT_CLOSE,
                    UNKNOWN_MEANS_ABORTED,
                    CRASH_LOSES_ABORTED_RANGES,
                    OPEN_TRANSACTION_EXPIRES,
                    COMPACT_ABOVE_STABLE ->
                    1;
            case NO_DIGEST, RELEASE_UNCOMMITTED, MARKER_IGNORES_NUMBER -> 2;
            case OLD_METADATA_DELETES_SHARES,
                    STABLE_BEFORE_COMMIT,
                    KEEP_STATE_ON_TRUNCATION,
                    DROP_MARKER_BEFORE_DATA ->
                    3;
            case ANSWER_BEFORE_COMMIT -> 5;
            case SKIP_NEEDLESS_MARKER -> 6;
            case DROP_MARKER_BEFORE_REPLICAS -> 10;
            case CONFIRM_MARKER_EARLY -> 13;
            case ADOPT_DUPLICATE, UNKNOWN_WITHOUT_WRITE -> 23;
            case NO_GRANT_CHECK -> 26;
            case NO_FROM_CHECK -> 29;
            case SPLIT_DECISION -> 41;
            case MARKER_IGNORES_COUNT -> 170;
            case MARKER_IGNORES_EPOCH -> 389;
            case CHECK_ABOVE_WATERMARK -> 467;
            default -> 0;
        };
    }
}
